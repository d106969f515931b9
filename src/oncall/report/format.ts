/** Formats the on-call report as text for a terminal or a chat. */

import { levelName } from "#alert/level.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { formatLocalTime } from "#lib/zones/wall-time.ts";
import { incidentsOf, incidentTitle } from "./incidents.ts";
import { firstOf, type Interruption } from "./interruptions.ts";
import { type People, wokenBy } from "./night-hours.ts";
import { pagesByRule } from "./rule-pages.ts";

export interface Report {
  readonly fromMs: number;
  readonly untilMs: number;
  /** The time zone in which times are shown. */
  readonly zone: string;
  readonly people: People;
  /** The IDs of the people in the reported rotas. */
  readonly members: readonly string[];
  /** The alerts that notified someone in this period, newest first. */
  readonly wakes: readonly Interruption[];
  /** Number of alerts that went only to other handlers. */
  readonly others: number;
  /** When someone was last woken, in ms, even before this period. Absent if not within a month. */
  readonly lastMs?: number;
}

export interface Summary {
  /** `3 alerts woke 2 people`. */
  readonly title: string;
  readonly lead: string;
}

export function summaryOf(report: Report): Summary {
  const { members, others, people, wakes, zone } = report;
  const woken = wakes.map((interruption) => wokenBy(interruption, people, zone));
  const night = wakes.filter((_, at) => woken[at]?.length !== 0);
  const awake = [...new Set(woken.flat())];
  const day = wakes.filter((_, at) => woken[at]?.length === 0);
  const byDay = day.length === 0 ? [] : [`${countText(day)} notified people during the day.`];
  if (night.length === 0) {
    const rest = others === 0 ? [] : [`${many(others, "alert")} went to channels only.`];
    const { lastMs } = report;
    const last =
      lastMs === undefined ? [] : [`Someone was last woken on ${formatLocalTime(zone, lastMs)}.`];
    return { title: "Everybody slept", lead: [...byDay, ...rest, ...last].join(" ") };
  }
  const asleep = members.filter((who) => !awake.includes(who));
  const slept =
    asleep.length === 0 ? [] : [`${listed(asleep.map((who) => nameOf(who, people)))} slept.`];
  return {
    title: `${countText(night)} woke ${awake.length === 1 ? "1 person" : `${awake.length} people`}`,
    lead: [formatAcks(incidentsOf(night)), ...slept, ...byDay].join(" "),
  };
}

/** Such as `3 alerts` or `2 incidents with 254 alerts`. */
function countText(alerts: readonly Interruption[]): string {
  const { length } = incidentsOf(alerts);
  return `${length === alerts.length ? "" : `${many(length, "incident")} with `}${many(alerts.length, "alert")}`;
}

function formatAcks(wakes: readonly Interruption[]): string {
  const held = wakes.flatMap((interruption) =>
    interruption.assignee === undefined ? [] : [timeToAck(interruption)],
  );
  const within = `within ${lengthText(Math.max(...held))}`;
  if (held.length === 0)
    return wakes.length === 1 ? "It was not acknowledged." : "None was acknowledged.";
  if (wakes.length === 1) return `It was acknowledged ${within}.`;
  if (held.length === wakes.length) return `All were acknowledged ${within}.`;
  return `${held.length} of ${wakes.length} ${held.length === 1 ? "was" : "were"} acknowledged, ${within}.`;
}

/** The time from the first notification to the acknowledgement, in ms. */
export const timeToAck = (interruption: Interruption): number =>
  (interruption.assignee?.atMs ?? 0) - firstOf(interruption);

/** Says who acknowledged, how long after the first page, and who took over. */
export function formatResponse(
  { assignee, successors = [] }: Pick<Interruption, "assignee" | "successors">,
  pagedMs: number,
  people: People,
): string {
  if (assignee === undefined) return "not acknowledged";
  const names = new Set(
    successors.toSorted((a, b) => a.atMs - b.atMs).map(({ who }) => nameOf(who, people)),
  );
  // In a group, the first assignee may also take over the alerts of others.
  names.delete(nameOf(assignee.who, people));
  const handover = names.size === 0 ? "" : `, handed over to ${[...names].join(", then ")}`;
  return `acknowledged by ${nameOf(assignee.who, people)} after ${lengthText(assignee.atMs - pagedMs)}${handover}`;
}

/** Returns the comments of all assignees and the notes, one per line. */
export function commentOf({ assignee, notes = [], successors = [] }: Interruption): string {
  const comments = [assignee, ...successors].flatMap((one) => one?.comment.split("\n") ?? []);
  return [...new Set([...comments, ...notes])].filter(Boolean).join("\n");
}

/** Describes who acknowledged an alert and when it resolved. */
export function formatOutcome(
  interruption: Interruption,
  people: People,
): readonly [had: string, over: string] {
  const { beganMs, assignee, overMs } = interruption;
  const had = formatResponse(interruption, firstOf(interruption), people);
  if (overMs === undefined) return [had, "still firing"];
  const over = `resolved after ${lengthText(overMs - beganMs)}`;
  return [had, assignee === undefined ? `${over}, by itself` : over];
}

/** A rule that woke people, with a suggestion to make it less noisy. */
export interface NoisyRule {
  readonly rule: string;
  /** The number of incidents, and of their alerts. Suggestions count alerts. */
  readonly woke: number;
  readonly alerts: number;
  /** The suggestion, or the reason why there is none. */
  readonly says: string;
}

/** Formats the report as plain text. */
export function reportText(report: Report, rules: readonly NoisyRule[]): string {
  const { people, wakes, zone } = report;
  const { title, lead } = summaryOf(report);
  const happened = incidentsOf(wakes)
    .toReversed()
    .flatMap((interruption) => {
      const { level, notices } = interruption;
      const who = [...new Set(notices.map((notice) => nameOf(notice.who, people)))];
      const comment = commentOf(interruption);
      return [
        `${formatLocalTime(zone, firstOf(interruption))}  ${levelName(level)}  ${oneLine(interruption.title ?? incidentTitle(interruption))}`,
        `  notified ${listed(who)}; ${formatOutcome(interruption, people).join("; ")}`,
        ...(comment === "" ? [] : comment.split("\n").map((line) => `  “${oneLine(line)}”`)),
      ];
    });
  const noisy = rules.map(
    ({ rule, woke, alerts, says }) =>
      `${rule} woke people ${many(woke, "time")} in 30 days${alerts === woke ? "" : `, with ${alerts} alerts`}: ${says}`,
  );
  const unanswered = pagesByRule(wakes)
    .filter(({ unacknowledged }) => unacknowledged > 0)
    .map(({ rule, pages, unacknowledged }) => `${oneLine(rule)}: ${unacknowledged} of ${pages}`);
  return [
    title,
    ...(lead === "" ? [] : [lead]),
    ...(happened.length === 0 ? [] : ["", ...happened]),
    ...(unanswered.length === 0 ? [] : ["", "Pages that nobody acknowledged:", ...unanswered]),
    ...(noisy.length === 0 ? [] : ["", "Changes that would let people sleep:", ...noisy]),
  ].join("\n");
}

const oneLine = (text: string): string => text.replace(/\s+/g, " ").trimEnd();

/** Returns a person's name. Other IDs, such as usernames, are returned unchanged. */
export const nameOf = (who: string, people: People): string => people.get(who)?.name ?? who;

const many = (count: number, one: string): string => `${count} ${one}${count === 1 ? "" : "s"}`;

export function listed(names: readonly string[]): string {
  const last = names.at(-1) ?? "";
  return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} and ${last}`;
}

export function lengthText(ms: number): string {
  if (ms < MINUTE_MS) return `${Math.max(1, Math.round(ms / 1000))} s`;
  const minutes = Math.round(ms / MINUTE_MS);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
