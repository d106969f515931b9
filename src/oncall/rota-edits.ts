/** Validates the references in an edited rota, and keeps its rotation continuous. */

import { isSameHandoffRule, lastHandoffDay, slotAt } from "./handoff-rule.ts";
import type { PersonDefinition } from "./person.ts";
import { type RotaRecord, type RotaStart, rotaRevisions } from "./records.ts";
import { revisionAt } from "./revisions.ts";
import { type Rota, ruleOf } from "./rota.ts";
import { orderAt } from "./schedule.ts";

export interface KnownDefinitions {
  people(): readonly Pick<PersonDefinition, "id">[];
  /** All rotas. If an ID occurs twice, the first one counts. */
  rotas(): readonly Rota[];
}

/** Returns a rota's validation error, or `undefined`. */
export function rotaError(rota: Rota, known: KnownDefinitions): string | undefined {
  const people = new Set(known.people().map(({ id }) => id));
  const at = rota.people.findIndex((id) => !people.has(id));
  if (at !== -1) {
    return `people[${at}]: there is no person ${rota.people[at]}; define that person first`;
  }
  const all = known.rotas();
  const path = [rota.id];
  for (let next = rota.rest; next !== undefined; ) {
    if (next === rota.id) {
      return `rest: ${[...path, next].join(" → ")} is a cycle; remove rest from one of these rotas`;
    }
    const id = next;
    const other = all.find((one) => one.id === id);
    if (other === undefined && path.length === 1) {
      return `rest: there is no rota ${next}; define that one first`;
    }
    if (other === undefined || path.includes(next)) return undefined;
    path.push(next);
    next = other.rest;
  }
  return undefined;
}

/**
 * Returns the anchor of an edited rota's rotation. The person on call keeps the current shift, or
 * the next person gets it if they were removed.
 */
export function startOf(rota: Rota, known: RotaRecord | undefined, nowMs: number): RotaStart {
  const rule = ruleOf(rota);
  const before = known === undefined ? undefined : revisionAt(rotaRevisions(known), nowMs).value;
  if (before === undefined) return { day: lastHandoffDay(rule.turn, rule.zone, nowMs), place: 0 };
  const day = Math.max(before.day, slotAt(before.turn, before.zone, before.day, nowMs).day);
  const places = orderAt(before, day).map((id) => rota.people.indexOf(id));
  const place = places.find((one) => one >= 0) ?? 0;
  if (!isSameHandoffRule(before.turn, rule.turn)) {
    return { day: lastHandoffDay(rule.turn, rule.zone, nowMs), place };
  }
  // In a new time zone, the next shift may already have begun.
  return { day: Math.max(day, slotAt(rule.turn, rule.zone, day, nowMs).day), place };
}
