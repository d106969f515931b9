/**
 * Follows membership and connection changes, and updates the acting owners.
 *
 * `owner-liveness.ts` decides which members are gone, and `Rankings` computes the owners. This
 * class feeds both, and informs the other components of changes.
 */

import type { ClusterView, MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Reason } from "../counters.ts";
import type { LinkState } from "./owner-liveness.ts";

type TopologyHost = Host<
  "absences" | "acceptance" | "departure" | "dispatch" | "inline" | "outbox" | "placement" | "pulls"
>;

export class Topology {
  readonly #host: TopologyHost;
  #view: ClusterView;
  #gone: ReadonlyMap<MemberId, Reason>;
  /** Members that have announced that they left, regardless of their later status. */
  readonly #departed = new Set<MemberId>();
  #goneTimerAt = Number.POSITIVE_INFINITY;

  /** Computes the initial owners. Timers are set by `start`. */
  constructor(host: TopologyHost, view: ClusterView) {
    this.#host = host;
    this.#view = view;
    this.#gone = host.absences.of(view, host.now());
    host.rankings.update(view, new Set(this.#gone.keys()));
  }

  start(): void {
    this.#armGone();
  }

  get isAlone(): boolean {
    return this.#view.members.length <= 1;
  }

  setView(view: ClusterView): void {
    const { inline, outbox, pulls, rankings } = this.#host;
    const isOther = view.clusterId !== this.#view.clusterId && view.members.length > 1;
    const { members: before, places, redundancy } = rankings;
    this.#view = view;
    if (isOther) this.#host.acceptance.awaitHandlers();
    if (this.isAlone) this.#host.departure.resume(true);
    this.look();
    const { members } = rankings;
    const same =
      before.length === members.length &&
      before.every((member) => members.includes(member)) &&
      places === rankings.places &&
      redundancy === rankings.redundancy;
    if (same) return;
    outbox.retain(members);
    inline.announcements.retain(members);
    pulls.tableChanged();
  }

  link(member: MemberId, state: LinkState): void {
    const { absences, acceptance, dispatch, inline, outbox, placement, pulls } = this.#host;
    const before = absences.link(member);
    const wasFinishing = absences.isFinishing(member);
    // After a start, a pause or a partition, this member may have missed new handlers.
    if (state === "up" && !absences.isConnected) acceptance.awaitHandlers();
    absences.setLink(member, state);
    if (state !== "up") {
      outbox.disconnected(member);
      this.look();
      if (wasFinishing) dispatch.runAll();
      return;
    }
    dispatch.sends.hurry();
    this.look();
    outbox.hurry(member);
    placement.resendTo(member);
    pulls.linked(member, before !== undefined);
    inline.announcements.linked(member);
  }

  /** Recomputes which members are gone, and rebalances pending events if that has changed. */
  look(): void {
    const { absences, counts, placement, pulls, rankings } = this.#host;
    const gone = absences.of(this.#view, this.#host.now());
    this.#noteGone(gone);
    const away = new Set(gone.keys());
    if (this.#host.isLeaving()) away.add(this.#view.localId);
    const before = this.#ownershipText();
    rankings.update(this.#view, away);
    this.#armGone();
    pulls.openIfAllowed();
    if (this.#ownershipText() === before) return;
    counts.add("wait_recomputed");
    placement.ownersChanged();
  }

  #noteGone(gone: ReadonlyMap<MemberId, Reason>): void {
    const { counts, dispatch, outbox } = this.#host;
    for (const [member, reason] of gone) {
      if (reason === "gone_left") this.#departed.add(member);
      if (this.#gone.has(member)) continue;
      counts.add(reason);
      outbox.forget(member);
    }
    for (const member of this.#departed) {
      if (gone.has(member)) continue;
      this.#departed.delete(member);
      dispatch.cameBack(member);
    }
    this.#gone = gone;
  }

  #ownershipText(): string {
    const { rankings } = this.#host;
    const acting = rankings.members.filter((member) => !rankings.isGone(member));
    return `${rankings.redundancy} ${rankings.members.join()} ${acting.join()} ${rankings.places}`;
  }

  #armGone(): void {
    const { absences, timers } = this.#host;
    const now = this.#host.now();
    const at = absences.nextAt(now);
    if (at === undefined || (at >= this.#goneTimerAt && this.#goneTimerAt > now)) return;
    this.#goneTimerAt = at;
    timers.set(at, () => {
      this.#goneTimerAt = Number.POSITIVE_INFINITY;
      this.look();
    });
  }
}
