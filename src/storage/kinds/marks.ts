/** The table of history marks, keyed by ID. Cluster replication uses the same encoding. */

import type { MarkChange } from "#alert/history/mark.ts";
import { nanosText, timeFromNanos } from "#lib/time.ts";
import { StorageError } from "../store.ts";
import type { RecordKind } from "../stored-records.ts";

export const marks: RecordKind<MarkChange> = {
  name: "marks",
  idOf: ({ mark }) => mark.id,
  encode: ({ mark: { id, time, text, user, isNow }, isRemoved }) =>
    JSON.stringify({
      id,
      time: nanosText(time.ms, time.ns),
      text,
      user,
      ...(isNow ? { isNow } : {}),
      ...(isRemoved ? { isRemoved } : {}),
    }),
  decode(row) {
    const read: unknown = JSON.parse(row);
    const { id, time, text, user, isNow, isRemoved = false } = Object.assign({}, read) as MarkRow;
    const isTime = typeof time === "string" && /^-?\d{1,30}$/.test(time);
    const isKnown = typeof isRemoved === "boolean" && isTime;
    if (!isKnown || !isText(id) || !isText(text) || !isText(user)) {
      throw new StorageError("stored mark of an unknown form");
    }
    const now = isNow === true ? { isNow: true as const } : {};
    return { mark: { id, time: timeFromNanos(BigInt(time)), text, user, ...now }, isRemoved };
  },
};

type MarkRow = Readonly<
  Partial<Record<"id" | "time" | "text" | "user" | "isNow" | "isRemoved", unknown>>
>;

function isText(input: unknown): input is string {
  return typeof input === "string";
}
