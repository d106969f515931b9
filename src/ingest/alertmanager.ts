/**
 * Receives alerts in the Alertmanager API format from Prometheus, vmalert, Loki and Grafana.
 *
 * A sender resends each firing alert to every member. An alert is resolved when its sender says so,
 * or when it expires while the sender keeps sending other alerts. A completely silent sender may be
 * down, so its alerts stay firing.
 */

import { type AlertEvent, dataTimeOf, type EventState } from "#alert/event.ts";
import { INFO, levelName, OK } from "#alert/level.ts";
import type { TopicReads } from "#alert/ports.ts";
import { sharedRecoveryOf } from "#alert/synthetic-recovery.ts";
import type { Clock } from "#lib/clock.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import { compareTime, formatTime, type Time } from "#lib/time.ts";
import { groupIdOf } from "#model/group.ts";
import {
  RECEIVED_AGAIN_MS,
  RECEIVED_APART_MS,
  RECEIVED_AT_ONCE,
  RECEIVED_LAST_MS,
  RECEIVED_WAITING_MAX,
} from "#tasks/limits.ts";
import type { OpenAlert } from "#tasks/orphans/open-alerts.ts";
import { RULES_TOPIC } from "#tasks/prometheus-rules/rule-script.ts";
import { DESCRIPTIVE_ANNOTATIONS, levelOfSeverity } from "#tasks/prometheus-rules/severity.ts";

/** An alert as posted by its sender. */
export interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly starts?: Time | undefined;
  /** A time in the future means that the alert is firing at least until then. */
  readonly ends?: Time | undefined;
  /** The alert's URL at the sender. Its origin identifies the sender. */
  readonly generatorUrl: string;
}

export interface ReceivedAlertsDeps {
  readonly clock: Clock;
  /** Cluster-wide topic reads. */
  readonly reads: Pick<TopicReads, "event" | "events">;
  readonly publish: (event: AlertEvent, scope: "cluster") => void;
  /** See `AlertService`. */
  readonly settled: () => Promise<void>;
}

/**
 * An alert's expiry time in Unix ms, by sender. Several Prometheus servers may evaluate the same
 * rules.
 */
type ExpiryBySender = Map<string, number>;

export class ReceivedAlerts {
  readonly #deps: ReceivedAlertsDeps;
  readonly #startMs: number;
  /**
   * Alerts that were firing at startup. Other senders of the same alert may not have resent it yet.
   */
  readonly #unrepeated = new Set<string>();
  /**
   * The subset that one sender has resolved. Their recovery waits until all senders have had time
   * to resend.
   */
  readonly #postponed = new Set<string>();
  /** When each resolved alert was first received again, in monotonic ms. */
  readonly #resolved = new Map<string, number>();
  /** The firing alerts, by event ID. */
  #firing: Map<string, ExpiryBySender> | undefined;
  #queue: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(deps: ReceivedAlertsDeps) {
    this.#deps = deps;
    this.#startMs = deps.clock.now().ms;
  }

  /**
   * Returns the sender of a firing alert if the alert has expired without that sender posting
   * anything.
   */
  silentSender({ topic, state }: OpenAlert): string | undefined {
    if (topic !== RULES_TOPIC || !isReceived(state)) return undefined;
    const expiries = this.#firing?.get(state.id)?.values() ?? [this.#startMs + RECEIVED_LAST_MS];
    return Math.max(...expiries) > this.#deps.clock.now().ms ? undefined : state.name;
  }

  /** False if too many requests are queued. */
  hasCapacity(): boolean {
    return this.#waiting < RECEIVED_WAITING_MAX;
  }

  /**
   * Resolves when the resulting events are durable. Requests run sequentially, because each depends
   * on the previous one's events.
   */
  take(alerts: readonly PostedAlert[]): Promise<void> {
    this.#waiting++;
    const taken = this.#queue.then(() => this.#receive(alerts)).finally(() => this.#waiting--);
    this.#queue = taken.catch(() => {});
    return taken;
  }

  async #receive(alerts: readonly PostedAlert[]): Promise<void> {
    const { clock, settled } = this.#deps;
    const now = clock.now();
    const fallback = { ms: now.ms + RECEIVED_LAST_MS, ns: 0 };
    this.#firing ??= await this.#loadFiring(fallback.ms);
    const firing = this.#firing;
    const senders = new Set<string>();
    const begun = new Map<string, FiringAlert>();
    for (const alert of alerts) {
      const { starts = now, ends = fallback } = alert;
      const id = idOf(alert);
      const sender = senderOf(alert);
      senders.add(sender);
      firing.set(id, (firing.get(id) ?? new Map()).set(sender, ends.ms));
      if (ends.ms > now.ms) begun.set(id, { ...alert, id, sender, starts, ends });
    }
    await forEachInBatches([...begun.values()], (alert) => this.#fire(alert));
    const candidates = [...firing].filter(([, by]) =>
      by.keys().some((sender) => senders.has(sender)),
    );
    await this.#resolveExpired(candidates);
    await settled();
  }

  /** Resolves those of the given alerts that have expired for all senders. */
  async #resolveExpired(
    candidates: Iterable<readonly [id: string, ExpiryBySender]>,
  ): Promise<void> {
    const nowMs = this.#deps.clock.now().ms;
    const over: { readonly id: string; readonly endMs: number }[] = [];
    for (const [id, expiries] of candidates) {
      const endMs = Math.max(...expiries.values());
      if (endMs > nowMs) continue;
      if (expiries.size === 1 && this.#unrepeated.has(id)) this.#postponed.add(id);
      else over.push({ id, endMs });
    }
    await forEachInBatches(over, (alert) => this.#resolve(alert));
    for (const { id } of over) {
      this.#firing?.delete(id);
      this.#unrepeated.delete(id);
      this.#resolved.delete(id);
    }
  }

  /** Resolves the postponed alerts, once all senders have had time to resend after startup. */
  #resolvePostponed(): void {
    const ended = this.#queue.then(() => {
      const postponed = [...(this.#firing ?? [])].filter(([id]) => this.#postponed.has(id));
      this.#unrepeated.clear();
      this.#postponed.clear();
      return this.#resolveExpired(postponed);
    });
    this.#queue = ended.catch(() => {});
  }

  /** Loads the alerts that were firing before the restart, so that they can expire. */
  async #loadFiring(untilMs: number): Promise<Map<string, ExpiryBySender>> {
    const { clock, reads } = this.#deps;
    const open = (await reads.events(RULES_TOPIC, INFO)) ?? [];
    const earlier = open.filter(isReceived);
    // Another member may have raised an alert from the same post that is being received here.
    const isOld = ({ raisedAt = 0 }: EventState): boolean =>
      raisedAt / STAMPS_PER_MS <= this.#startMs;
    for (const { id } of earlier.filter(isOld)) this.#unrepeated.add(id);
    if (earlier.length > 0) clock.after(RECEIVED_AGAIN_MS, () => this.#resolvePostponed());
    return new Map(earlier.map(({ id, name = "" }) => [id, new Map([[name, untilMs]])]));
  }

  async #fire(alert: FiringAlert): Promise<void> {
    const { reads, publish } = this.#deps;
    const last = await reads.event(RULES_TOPIC, alert.id);
    if (last === undefined) return publish(eventOf(alert, alert.starts), "cluster");
    // Ignore a resend of a resolved alert. It can look active if this member's clock is behind.
    const endedMs = dataTimeOf(last).ms;
    if (last.level !== OK || alert.ends.ms <= endedMs) return;
    const { starts } = alert;
    if (starts.ms <= endedMs && !this.#isRepeated(alert.id)) return;
    const isLater = compareTime(starts.ms, starts.ns, last.time.ms, last.time.ns) > 0;
    const time = isLater ? starts : { ms: last.time.ms + 1, ns: last.time.ns };
    publish({ ...eventOf(alert, time), ...(isLater ? {} : { dataTime: starts }) }, "cluster");
  }

  /**
   * True if a resolved alert has been resent repeatedly and should fire again. A single message may
   * have been delayed by a process pause.
   */
  #isRepeated(id: string): boolean {
    const now = this.#deps.clock.monoMs();
    const first = this.#resolved.get(id);
    if (first === undefined) this.#resolved.set(id, now);
    return first !== undefined && now - first >= RECEIVED_APART_MS;
  }

  async #resolve({ id, endMs }: { readonly id: string; readonly endMs: number }): Promise<void> {
    const { reads, publish } = this.#deps;
    const last = await reads.event(RULES_TOPIC, id);
    if (last === undefined || last.level === OK) return;
    const why = `${last.name} does not report this alert any more.`;
    publish(sharedRecoveryOf(RULES_TOPIC, last, { at: { ms: endMs, ns: 0 }, why }), "cluster");
  }
}

/** Events from `aggregate` handlers also have no task, but they have no name either. */
function isReceived({ task, name = "" }: EventState): boolean {
  return task === "" && name !== "";
}

interface FiringAlert extends PostedAlert {
  readonly id: string;
  readonly sender: string;
  readonly starts: Time;
  readonly ends: Time;
}

async function forEachInBatches<T>(
  all: readonly T[],
  act: (one: T) => Promise<void>,
): Promise<void> {
  for (let i = 0; i < all.length; i += RECEIVED_AT_ONCE) {
    await Promise.all(all.slice(i, i + RECEIVED_AT_ONCE).map(act));
  }
}

/**
 * Builds the same ID as imported rule files do, so that it is stable when a rule moves from
 * Prometheus to a task.
 */
function idOf({ labels }: PostedAlert): string {
  const tagNames = Object.keys(labels).sort(compareBytes);
  const values = tagNames.map((name) => labels[name] ?? "");
  return groupIdOf("", { byName: false, tagNames }, values);
}

function senderOf({ generatorUrl }: PostedAlert): string {
  const url = URL.parse(generatorUrl);
  return url === null || url.origin === "null" ? "unknown sender" : url.origin;
}

function eventOf(alert: FiringAlert, time: Time): AlertEvent {
  const { id, sender, labels, annotations, generatorUrl } = alert;
  const level = levelOfSeverity(labels["severity"] ?? "");
  const fields = { ...annotations, ...(generatorUrl === "" ? {} : { generatorURL: generatorUrl }) };
  return {
    topic: RULES_TOPIC,
    id,
    time,
    level,
    message: `${levelName(level)}: ${textOf(labels, annotations) || id}`,
    details: detailsOf(fields),
    duration: 0,
    name: sender,
    taskName: "",
    category: "",
    group: id,
    tags: labels,
    fields,
    recoverable: true,
    series: [
      {
        name: sender,
        tags: labels,
        columns: ["time", ...Object.keys(fields)],
        values: [[formatTime(time.ms, time.ns), ...Object.values(fields)]],
      },
    ],
    hops: 0,
  };
}

/** Builds the HTML details, which are used as the email body. */
function detailsOf(fields: Readonly<Record<string, string>>): string {
  const lines = Object.values(fields).map((text) => {
    const escaped = Bun.escapeHTML(text);
    return /^https?:\/\/\S+$/i.test(text) ? `<a href="${escaped}">${escaped}</a>` : escaped;
  });
  return lines.map((line) => `<p>${line}</p>`).join("\n");
}

/**
 * Returns the summary, plus the description if the summary mentions no label value such as the
 * host.
 */
function textOf(labels: PostedAlert["labels"], annotations: PostedAlert["annotations"]): string {
  const texts = DESCRIPTIVE_ANNOTATIONS.flatMap((name) => annotations[name] || []);
  const [first = ""] = texts;
  const { alertname: _, severity: _severity, ...others } = labels;
  const isEnough = Object.values(others).some((value) => first.includes(value));
  return texts.slice(0, isEnough ? 1 : 2).join(" ");
}
