/**
 * Loads the changes of alerts within the last day from the history. Rows that come into sight together share a request.
 *
 * Later changes come from the list of alerts. The server removes them from that list after some evaluations, so they are kept
 * here.
 */

import { useEffect, useMemo, useState } from "preact/hooks";
import { DAY_MS } from "#lib/time-units.ts";
import type { Change, HistoryPage } from "../api/answers.ts";
import { get, part } from "../api/api.ts";
import { levelBefore } from "../event/past.ts";
import { type Alert, withChanges } from "./alert.ts";

/** Rows of one commit come into sight together, ms. */
const TOGETHER_MS = 30;
/** Alerts in one request: its address stays below 64 KB. */
const ASKED_MAX = 100;
/** The most alerts in one row that have changes of their own. */
const FOLDED_MAX = 50;
/** Pages of one request; who changed more often is drawn by the worst anyway. */
const PAGES_MAX = 5;

const FIELDS = ["topic", "id", "time", "level", "previousLevel"];

/** By key of the alert, the earliest first. */
const known = new Map<string, readonly Change[]>();
const asked = new Set<string>();
const listeners = new Set<() => void>();
let wanted: Alert[] = [];
let isWaiting = false;

function want(alerts: readonly Alert[]): void {
  const news = alerts.filter(({ key }) => !asked.has(key));
  for (const { key } of news) asked.add(key);
  wanted.push(...news);
  if (wanted.length === 0 || isWaiting) return;
  isWaiting = true;
  setTimeout(() => void askAll(), TOGETHER_MS);
}

async function askAll(): Promise<void> {
  isWaiting = false;
  const all = wanted;
  wanted = [];
  for (let at = 0; at < all.length; at += ASKED_MAX) {
    const some = all.slice(at, at + ASKED_MAX);
    try {
      await ask(some);
    } catch {
      // Strips begin with what the list says; they are asked for again when they come back into sight.
      for (const { key } of some) asked.delete(key);
    }
  }
  for (const listen of listeners) listen();
}

async function ask(alerts: readonly Alert[]): Promise<void> {
  const ids = [...new Set(alerts.map(({ id }) => id))].map((id) => `&id=${part(id)}`).join("");
  const fields = FIELDS.map((field) => `&fields=${field}`).join("");
  const since = Date.now() - DAY_MS;
  const from = new Date(since).toISOString();
  const found: HistoryPage["events"][number][] = [];
  let after = "";
  for (let page = 0; page < PAGES_MAX; page++) {
    const path = `/alerts/history?limit=1000&since=${from}&after=${after}${fields}${ids}`;
    const { events, next } = await get<HistoryPage>(path);
    found.push(...events);
    after = next;
    if (after === "") break;
  }
  const byKey = Map.groupBy(found.reverse(), ({ topic, id }) => JSON.stringify([topic, id]));
  for (const { key } of alerts) {
    const own = byKey.get(key) ?? [];
    const [first, next] = own;
    const level = first === undefined ? "OK" : levelBefore(first, next);
    // The state at the beginning of the day is no change, but has its part of the strip.
    const before = level === "OK" ? [] : [{ time: from, level, isOld: true }];
    known.set(key, [...before, ...own.map(({ time, level }) => ({ time, level }))]);
  }
}

/** Joins the changes that are known so far with what the list of alerts says now. */
function joined(alert: Alert): Alert {
  const before = known.get(alert.key);
  if (before === undefined) return alert;
  const last = before.at(-1)?.time ?? "";
  const news = alert.changes.filter(({ time }) => Date.parse(time) > Date.parse(last || "1970"));
  const all = news.length === 0 ? before : [...before, ...news];
  if (news.length > 0) known.set(alert.key, all);
  return withChanges(alert, all);
}

/** Alerts of a row with all their changes of a day; those that the list says until the history has answered. */
export function useChanges(alerts: readonly Alert[]): readonly Alert[] {
  const [round, setRound] = useState(0);
  useEffect(() => {
    const listen = (): void => setRound((before) => before + 1);
    listeners.add(listen);
    want(alerts.slice(0, FOLDED_MAX));
    return () => {
      listeners.delete(listen);
    };
  }, [alerts]);
  return useMemo(() => alerts.map(joined), [alerts, round]);
}
