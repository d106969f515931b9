/**
 * Stores what release 1.0.0 cannot read next to what it can, so that it still has people on call
 * after a rollback. That release keeps the extra fields when it edits a record, so each of them names
 * the value that it extends, and is ignored if that value has changed.
 */

import { type Static, Type } from "@sinclair/typebox";
import type { PersonBody } from "#api/definition-shapes.ts";
import { Integer, listOf, Text, withDefault } from "#lib/decoder.ts";
import { encodeJson, sorted } from "#lib/formats/json.ts";
import { formatMinute, isDailyOrWeekly, readHandoffRule } from "./handoff-rule.ts";
import type { ContactMethodDefinition } from "./person.ts";
import type { Rota } from "./rota.ts";

/** Contact methods without their levels, which release 1.0.0 then uses for all levels. */
export function storedMethods(methods: readonly ContactMethodDefinition[]) {
  const limited = methods.flatMap(({ levels, ...method }, at) =>
    levels === undefined ? [] : [{ at, of: receiverText(method), levels }],
  );
  const ways = methods.map(({ levels: _, ...method }) => method);
  return { ways, levels: limited.length === 0 ? undefined : limited };
}

export const StoredLevels = withDefault(
  listOf(Type.Object({ at: Integer, of: Text, levels: listOf(Text) })),
  [],
);

type Method = NonNullable<PersonBody["ways"]>[number];

export function restoredMethods(ways: PersonBody["ways"], limited: Static<typeof StoredLevels>) {
  return ways?.map((method, i) => {
    const { levels } = limited.find(({ at, of }) => at === i && of === receiverText(method)) ?? {};
    return levels === undefined ? method : { ...method, levels };
  });
}

function receiverText({ kind, options }: Method): string {
  return encodeJson([kind, sorted(options ?? {})]);
}

/** Release 1.0.0 gets daily shifts in place of a length that it does not know. */
export function storedTurn(turn: string) {
  if (isDailyOrWeekly(turn)) return { turn, shift: undefined };
  const daily = `daily ${formatMinute(readHandoffRule(turn).minute)}`;
  return { turn: daily, shift: { of: daily, turn } };
}

/**
 * Releases before 1.6.0 cannot read a rota's dates, and those before 1.8.0 its holidays. They reject
 * `rest` without a key that needs it, so it is stored with the oldest such key.
 */
export function storedDates<T extends Pick<Rota, "from" | "until" | "holidays" | "hours" | "rest">>(
  rota: T,
) {
  const { from, until, holidays, rest, ...others } = rota;
  const [hasHours, hasDates] = [rota.hours !== undefined, (from ?? until) !== undefined];
  return {
    rota: hasHours ? { ...others, rest } : others,
    dates: hasDates ? { from, until, ...(!hasHours && { rest }) } : undefined,
    daysOff: holidays && { holidays, ...(!hasHours && !hasDates && { rest }) },
  };
}

export const StoredHolidays = Type.Object({ holidays: listOf(Text), rest: Type.Optional(Text) });

export const StoredDates = Type.Object({
  from: Type.Optional(Text),
  until: Type.Optional(Text),
  rest: Type.Optional(Text),
});

export const StoredShift = Type.Object({ of: Text, turn: Text });

export function restoredTurn(turn: string, shift: Static<typeof StoredShift> | undefined): string {
  return shift?.of === turn ? shift.turn : turn;
}
