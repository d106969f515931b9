/** Remembers the last firing and the last recovery of each alert, to recognize repeated and late messages. */

import { hash } from "node:crypto";
import { type Static, Type } from "@sinclair/typebox";
import type { Membership } from "#cluster/ports.ts";
import type { SharedRecords } from "#cluster/replication/shared/shared-records.ts";
import type { Clock } from "#lib/clock.ts";
import { listOf, Text } from "#lib/decoder.ts";
import { SharedRecordError, sharedRecord } from "#lib/shared-records.ts";
import { SOURCE_RECEIPTS_MAX } from "../limits.ts";
import type { Report } from "./report.ts";

const Receipt = Type.Object({
  id: Text,
  /** The newest time that the sender has stated, or 0. */
  atMs: Type.Number(),
  /** When the last message arrived, in Unix ms. */
  receivedMs: Type.Number(),
  /** Hashes of the latest message IDs. */
  messages: listOf(Text),
  /** How often the receipt was saved. */
  count: Type.Number(),
});
export type Receipt = Omit<Static<typeof Receipt>, "id">;

export const receiptRecords = sharedRecord<Static<typeof Receipt>>({
  name: "source-receipt",
  idOf: ({ id }) => id,
  schema: Receipt,
  countMax: SOURCE_RECEIPTS_MAX,
});

const MESSAGES_KEPT = 20;
const PRUNED_AT_ONCE = 500;

const shortHash = (text: string): string => hash("sha256", text, "base64url").slice(0, 16);

export interface ReceiptDeps {
  readonly clock: Clock;
  readonly records: Pick<SharedRecords, "of">;
  readonly membership: Pick<Membership, "view">;
}

/** Each member writes its own records, so that concurrent messages do not overwrite each other. */
function receiptId({ key, source }: Report, status: Report["status"], member: string): string {
  return shortHash(JSON.stringify([source, key, status, member]));
}

/** Combines the receipts of all members, for the report's status and for the opposite one. */
export function receiptsOf(
  report: Report,
  { membership, records }: ReceiptDeps,
): Record<"own" | "opposite", Receipt> {
  const table = records.of(receiptRecords);
  const { members } = membership.view();
  const combined = (status: Report["status"]): Receipt => {
    const all = members.flatMap(({ id }) => table.get(receiptId(report, status, id)) ?? []);
    return {
      atMs: Math.max(0, ...all.map(({ atMs }) => atMs)),
      receivedMs: Math.max(0, ...all.map(({ receivedMs }) => receivedMs)),
      messages: all.flatMap(({ messages }) => messages),
      count: all.reduce((sum, { count }) => sum + count, 0),
    };
  };
  return {
    own: combined(report.status),
    opposite: combined(report.status === "firing" ? "resolved" : "firing"),
  };
}

export function isRetry({ messageId }: Report, { messages }: Receipt): boolean {
  return messageId !== undefined && messages.includes(shortHash(messageId));
}

export function isOlder({ atMs }: Report, receipt: Receipt): boolean {
  return atMs !== undefined && receipt.atMs > 0 && atMs < receipt.atMs;
}

/** Rejects with `StorageError`. */
export async function saveReceipt(
  report: Report,
  { clock, membership, records }: ReceiptDeps,
): Promise<void> {
  const table = records.of(receiptRecords);
  if (table.size >= SOURCE_RECEIPTS_MAX - PRUNED_AT_ONCE) {
    const oldestFirst = table.list().toSorted((a, b) => a.receivedMs - b.receivedMs);
    await table.deleteAll(oldestFirst.slice(0, PRUNED_AT_ONCE).map(({ id }) => id));
  }
  const id = receiptId(report, report.status, membership.view().localId);
  const before = table.get(id);
  const atMs = Math.max(report.atMs ?? 0, before?.atMs ?? 0);
  const added = report.messageId === undefined ? [] : [shortHash(report.messageId)];
  const messages = [...added, ...(before?.messages ?? [])].slice(0, MESSAGES_KEPT);
  const count = (before?.count ?? 0) + 1;
  try {
    await (await table.put({ id, atMs, receivedMs: clock.now().ms, messages, count })).everywhere();
  } catch (error) {
    // The alert is stored, so a full table must not fail the request.
    if (!(error instanceof SharedRecordError)) throw error;
  }
}
