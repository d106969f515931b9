/**
 * Merges the alert history of all members for the API. Members copy each other's entries, but
 * only every few seconds, and releases before 1.6.0 do not take part.
 *
 * The serving member reads its own page and requests the same page from the others. In the usual
 * case the pages are equal, and peers respond with just a flag. Members that are down, slow or too
 * old to have a history are skipped.
 */

import { aheadMs } from "#cluster/clock-difference.ts";
import { digestOf } from "#cluster/placement/ranking.ts";
import type { ClusterView, MemberId, Rpc } from "#cluster/ports.ts";
import { READ_TIMEOUT_MS } from "#cluster/replication/limits.ts";
import { askMembers } from "#cluster/rpc/ask-members.ts";
import { serve } from "#cluster/rpc/typed-calls.ts";
import type { Clock } from "#lib/clock.ts";
import {
  comparePositions,
  endKey,
  type HistoryAssignee,
  type HistoryEnd,
  type HistoryEvent,
  historyKey,
  mergeAssignees,
} from "../history/entry.ts";
import type { HistoryPage, HistoryQuery, HistoryReads } from "../history/ports.ts";
import { encodeHistoryRequest, encodeHistoryResponse, readHistory } from "./calls/read-history.ts";

export interface ClusterHistoryDeps {
  readonly clock: Clock;
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
  /** The history of this member. */
  readonly history: HistoryReads;
}

export class ClusterHistory implements HistoryReads {
  readonly #deps: ClusterHistoryDeps;

  constructor(deps: ClusterHistoryDeps) {
    this.#deps = deps;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    serve(this.#deps.rpc, readHistory, async (_from, { query, digest }) => {
      const page = await this.#deps.history.read(query);
      const now = this.#deps.clock.now().ms;
      return encodeHistoryResponse(digest === digestOfPage(page) ? undefined : { ...page, now });
    });
  }

  async read(query: HistoryQuery): Promise<HistoryPage> {
    const { clock, membership, history } = this.#deps;
    const own = await history.read(query);
    const { members, localId } = membership.view();
    if (members.length <= 1 || query.isLocal) return own;
    const payload = encodeHistoryRequest({ query, digest: digestOfPage(own) });
    const request = { payload, timeoutMs: READ_TIMEOUT_MS };
    const { responses } = await askMembers(this.#deps, readHistory, request, {
      onArrival: (page) => page && toLocalClock(page, aheadMs(page.now, clock.now().ms)),
    });
    // A member whose page equals ours sends none.
    const differing = responses.flatMap(({ member: { id }, response: page }) =>
      page ? { id, page } : [],
    );
    if (differing.length === 0) return own;
    const merged = new Map<string, Merged>();
    for (const { id, page } of [{ id: localId, page: own }, ...differing]) {
      for (const event of page.events) {
        const key = historyKey(event);
        const known: Merged = merged.get(key) ?? { event, ends: new Map(), assignees: [] };
        merged.set(key, known);
        known.assignees.push(...(event.assignees ?? []));
        for (const end of event.ends) addEnd(known.ends, end, id);
      }
    }
    const events = [...merged.values()].map(({ event, ends, assignees }) => ({
      ...event,
      ends: [...ends.values()].sort((a, b) => a.atMs - b.atMs),
      ...(assignees.length === 0 ? {} : { assignees: mergeAssignees(assignees) }),
    }));
    events.sort(comparePositions);
    const isWhole =
      events.length <= query.limit && [own, ...differing.map((one) => one.page)].every(isComplete);
    return { events: events.slice(0, query.limit), isWhole };
  }
}

/** Converts a peer's wall-clock times to the local clock. Data timestamps need no correction. */
function toLocalClock({ events, isWhole }: HistoryPage, ahead: number): HistoryPage {
  if (ahead === 0) return { events, isWhole };
  const ours = <T extends { readonly atMs: number }>(one: T): T => ({
    ...one,
    atMs: one.atMs - ahead,
  });
  const whole = (event: HistoryEvent): HistoryEvent => {
    const { assignees } = event;
    const known = assignees === undefined ? {} : { assignees: assignees.map(ours) };
    return ours({ ...event, ends: event.ends.map(ours), ...known });
  };
  return { events: events.map(whole), isWhole };
}

interface Merged {
  readonly event: HistoryEvent;
  readonly ends: Map<string, HistoryEnd>;
  readonly assignees: HistoryAssignee[];
}

function isComplete(page: HistoryPage | undefined): boolean {
  return page?.isWhole !== false;
}

/**
 * Prefers the entry from the member that sent the notification, because its time is the most
 * accurate.
 */
function addEnd(ends: Map<string, HistoryEnd>, end: HistoryEnd, member: MemberId): void {
  const key = endKey(end);
  if (!ends.has(key) || end.by === member) ends.set(key, end);
}

/** Released versions compute the same checksum, so this must not change. */
function exactKey({ stage, handler, verdict, reason, by }: HistoryEnd): string {
  return JSON.stringify([stage, handler, verdict, reason, by]);
}

/** Checksum of a page's content, excluding the times at which each member recorded it. */
function digestOfPage({ events, isWhole }: HistoryPage): string {
  let digest = isWhole ? 1n : 0n;
  for (const event of events) {
    const assignees =
      event.assignees?.map(({ who, comment }) => JSON.stringify([who, comment])) ?? [];
    digest ^= digestOf(historyKey(event), ...event.ends.map(exactKey).sort(), ...assignees.sort());
  }
  return digest.toString(16);
}
