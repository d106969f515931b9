/**
 * Push and paginated sync calls for records that are replicated whole, such as silences and marks.
 *
 * A record is sent as its stored row and is validated by the same decoder.
 */

import { errorMessage } from "#lib/errors.ts";
import type { RecordKind } from "#storage/stored-records.ts";
import { WireError } from "../../ports.ts";
import {
  type Call,
  defineCall,
  wireFlag,
  wireList,
  wireNothing,
  wireNumber,
  wireRecord,
  wireText,
} from "../../rpc/define-call.ts";

/** Records that the sender has created or changed. */
export interface RecordPush<Change> {
  readonly records: readonly Change[];
  /** The sender's wall clock in ms. Older releases omit it. */
  readonly now: number | undefined;
}

export interface RecordSyncRequest {
  /** Checksum of the caller's records. */
  readonly digest: string;
  /** Cursor: the ID of the last record received, or empty for the first page. */
  readonly after: string;
}

export interface RecordSyncResponse<Change> extends RecordPush<Change> {
  readonly same: boolean;
  /** Cursor for the next page. Empty on the last page. */
  readonly next: string;
}

/** Codec for one kind of record. Payloads hold the records under the name of their table. */
export interface WireRecords<Change> {
  readonly kind: RecordKind<Change>;
  /** Maximum number of records in one call. */
  readonly pageMax: number;
  encode(changes: readonly Change[]): Readonly<Record<string, readonly string[]>>;
  /** Throws `WireError`. */
  read(payload: Readonly<Record<string, unknown>>): readonly Change[];
}

export function wireRecords<Change>({
  kind,
  pageMax,
  isTooLarge,
}: Pick<WireRecords<Change>, "kind" | "pageMax"> & {
  isTooLarge(change: Change): boolean;
}): WireRecords<Change> {
  const { name } = kind;
  const read = (input: unknown): Change => {
    const row = wireText(input, name);
    let change: Change;
    try {
      change = kind.decode(row);
    } catch (error) {
      throw new WireError(`${name}: ${errorMessage(error)}`);
    }
    if (isTooLarge(change)) throw new WireError(`${name}: too large`);
    return change;
  };
  return {
    kind,
    pageMax,
    encode: (changes) => ({ [name]: changes.map(kind.encode) }),
    read: (payload) => wireList(payload[name], name, pageMax).map(read),
  };
}

/** Defines a push call. The callee responds once the records are on its disk. */
export function pushRecords<Change>(
  number: number,
  name: string,
  { read }: WireRecords<Change>,
): Call<RecordPush<Change>, null> {
  return defineCall({
    number,
    name,
    parseRequest(input) {
      const raw = wireRecord(input, "push");
      return { records: read(raw), now: readNow(raw) };
    },
    parseAnswer: wireNothing,
  });
}

export function syncRecords<Change>(
  number: number,
  name: string,
  { read }: WireRecords<Change>,
): Call<RecordSyncRequest, RecordSyncResponse<Change>> {
  return defineCall({
    number,
    name,
    parseRequest(input) {
      const raw = wireRecord(input, "sync");
      return { digest: wireText(raw["digest"], "digest"), after: wireText(raw["after"], "after") };
    },
    parseAnswer(input) {
      const raw = wireRecord(input, "sync answer");
      return {
        same: wireFlag(raw["same"], "same"),
        records: read(raw),
        next: wireText(raw["next"], "next"),
        now: readNow(raw),
      };
    },
  });
}

/** Reads the sender's wall clock, which is needed to correct the payload's times for clock skew. */
export function readNow(raw: Readonly<Record<string, unknown>>): number | undefined {
  return raw["now"] === undefined ? undefined : wireNumber(raw["now"], "now");
}
