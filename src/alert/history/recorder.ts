/**
 * Decides which parts of an alert's life are history: changes of level, and outcomes of notifications that say something new.
 *
 * An alert that stays critical raises an event with every point where its task wants that. Such events are no history, but the
 * first success of a handler after a failure is: outcomes belong to the change that began the level. So the last change of each
 * ID is remembered, with the last outcome per handler; of IDs that recovered it is forgotten after a while. The person who takes
 * an alert belongs to that change, too.
 *
 * An event of an inline topic may also be in a topic that the script names. Its outcomes are
 * recorded once, for both.
 */

import type { Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { Acknowledgement } from "../acks/acknowledgement.ts";
import type { AlertEvent } from "../event.ts";
import { type Level, OK } from "../level.ts";
import { HISTORY_RECOVERED_MAX } from "../limits.ts";
import type { TracedEvent, TraceStep } from "../trace.ts";
import { fieldsOf, type HistoryEntry, outcomeOf } from "./entry.ts";

export interface RecorderParts {
  readonly clock: Clock;
  /** This member. */
  self(): string;
  add(entry: HistoryEntry): void;
}

interface Change {
  readonly level: Level;
  readonly time: Time;
  readonly toldTime: Time;
  /** Wall-clock time at which it was taken in, ms. */
  readonly atMs: number;
  /** The last end by handler, as a text to compare. */
  readonly ends: Ends;
}

/** Few handlers for each of many IDs: a Map would take more than twice as much. */
class Ends {
  /** Handler, text, and so on. */
  readonly #texts: string[] = [];

  get(handler: string): string | undefined {
    const at = this.#placeOf(handler);
    return at < 0 ? undefined : this.#texts[at + 1];
  }

  set(handler: string, said: string): void {
    const at = this.#placeOf(handler);
    if (at < 0) this.#texts.push(handler, said);
    else this.#texts[at + 1] = said;
  }

  #placeOf(handler: string): number {
    for (let i = 0; i < this.#texts.length; i += 2) if (this.#texts[i] === handler) return i;
    return -1;
  }
}

export class HistoryRecorder {
  readonly #parts: RecorderParts;
  /** By topic and event ID. */
  readonly #changes = new Map<string, Map<string, Change>>();
  #recovered = 0;
  #sweepAt = HISTORY_RECOVERED_MAX;

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  /** A topic has taken in an event. A late event was taken in before. */
  took(event: AlertEvent, previousLevel: Level): void {
    const { topic, id, level, time, toldTime = time } = event;
    if (event.owedTo !== undefined) return;
    if (level === previousLevel) {
      // After a start the first event of a level that lasts is kept: what becomes of it belongs somewhere.
      if (level === OK || this.#find(topic, id)?.level === level) return;
    }
    const atMs = this.#parts.clock.now().ms;
    this.#remember(topic, id, { level, time, toldTime, atMs, ends: new Ends() });
    const { message, tags, name, taskName, duration } = event;
    this.#parts.add({
      kind: "event",
      event: {
        topic,
        id,
        time,
        toldTime,
        atMs,
        level,
        previousLevel,
        duration,
        message,
        tags,
        name,
        taskName,
        fields: fieldsOf(event.fields),
        ...shownInOf(event),
        ends: [],
      },
    });
  }

  /** Something became of an event; only ends are kept. */
  step(event: TracedEvent, step: TraceStep): void {
    const outcome = outcomeOf(step);
    // The outcome at another member comes by `toldBy`.
    const isElsewhere = step.stage === "own" && step.verdict === "stopped";
    if (outcome === undefined || step.handler === "" || isElsewhere) return;
    // All owners stop it alike.
    this.#end(event, step, step.verdict === "stopped" ? "" : this.#parts.self());
  }

  /** Another member has sent the handler's notification. */
  toldBy(event: TracedEvent, handler: string, by: string): void {
    const at = this.#parts.clock.now();
    this.#end(event, { stage: "send", handler, verdict: "sent", reason: "sent", at }, by);
  }

  /** An evaluation that inhibition stopped: it changed nothing, and would be repeated with each point. */
  inhibited(event: TracedEvent, reason: string): void {
    const { topic, id, level } = event;
    const atMs = this.#parts.clock.now().ms;
    const change = this.#find(topic, id);
    const said = `inhibited ${level}`;
    if (change?.ends.get("") === said) return;
    const { time, toldTime = time } = event;
    const known = change ?? { level: OK, time, toldTime, atMs, ends: new Ends() };
    if (change === undefined) this.#remember(topic, id, known);
    known.ends.set("", said);
    const of = { topic, id, level, time, toldTime, atMs };
    this.#parts.add({
      kind: "event",
      event: {
        ...of,
        previousLevel: known.level,
        duration: 0,
        message: "",
        tags: {},
        name: "",
        taskName: "",
        fields: {},
        ...shownInOf(event),
        ends: [],
      },
    });
    const end = { stage: "inhibit", handler: "", verdict: "stopped", reason } as const;
    this.#parts.add({
      kind: "end",
      end: { ...of, ...end, by: "" },
    });
  }

  /** Somebody has the alert, or says something more of it. */
  held({ topic, id, who, comment, at }: Acknowledgement): void {
    const change = this.#find(topic, id);
    // Members that do not own the topic know nothing of it.
    if (change === undefined || change.level === OK) return;
    const { level, time, toldTime } = change;
    const of = { topic, id, level, time, toldTime };
    this.#parts.add({ kind: "holder", holder: { ...of, who, comment, atMs: Math.round(at.ms) } });
  }

  forgetTopic(topic: string): void {
    this.#changes.delete(topic);
  }

  #end(event: TracedEvent, step: TraceStep, by: string): void {
    const { stage, handler, verdict, reason, at } = step;
    const { topic, id, level, time, toldTime = time, shownIn = topic } = event;
    const known = this.#find(topic, id);
    // A test of a handler is about no event of the topic, and a reminder is no news.
    const isNews = event.owedTo !== undefined && event.isReminder !== true;
    if (known === undefined && !isNews) return;
    const atMs = at.ms;
    const change =
      known?.level === level ? known : { level, time, toldTime, atMs, ends: new Ends() };
    const said = verdict === "sent" ? "sent" : `${verdict} ${reason}`;
    const before = change.ends.get(handler);
    // A repeat that the handler does not want changes nothing for those it has notified.
    if (before === said || (before === "sent" && outcomeOf(step) === "unwanted")) return;
    change.ends.set(handler, said);
    if (known === undefined) this.#remember(topic, id, change);
    this.#parts.add({
      kind: "end",
      end: {
        topic: shownIn,
        ...(shownIn === topic ? {} : { inlineTopic: topic }),
        id,
        level,
        time: change.time,
        toldTime: change.toldTime,
        stage,
        handler,
        verdict,
        reason,
        atMs,
        by,
      },
    });
  }

  #find(topic: string, id: string): Change | undefined {
    return this.#changes.get(topic)?.get(id);
  }

  #remember(topic: string, id: string, change: Change): void {
    let ids = this.#changes.get(topic);
    if (ids === undefined) {
      ids = new Map();
      this.#changes.set(topic, ids);
    }
    ids.set(id, change);
    if (change.level === OK && ++this.#recovered > this.#sweepAt) this.#sweep();
  }

  /** IDs that recovered are forgotten, but for those whose recovery may be on its way. */
  #sweep(): void {
    const oldest = this.#parts.clock.now().ms - RECOVERED_KEPT_MS;
    this.#recovered = 0;
    for (const [topic, ids] of this.#changes) {
      for (const [id, { level, atMs }] of ids) {
        if (level !== OK) continue;
        if (atMs < oldest) ids.delete(id);
        else this.#recovered++;
      }
      if (ids.size === 0) this.#changes.delete(topic);
    }
    this.#sweepAt = Math.max(HISTORY_RECOVERED_MAX, 2 * this.#recovered);
  }
}

function shownInOf({ shownIn }: Pick<AlertEvent, "shownIn">): Pick<AlertEvent, "shownIn"> {
  return shownIn === undefined ? {} : { shownIn };
}

/** As long as an event may be tried. */
const RECOVERED_KEPT_MS = 60 * 60 * 1000;
