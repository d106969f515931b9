/**
 * Wire format shared by all replicated definitions: key, version, and the push and sync calls.
 *
 * Values are opaque here. The module that owns a kind of definition parses them.
 */

import { WireError } from "../../ports.ts";
import type { Definition } from "../../replication/definitions/definition-table.ts";
import {
  type Call,
  defineCall,
  wireCount,
  wireFlag,
  wireList,
  wireNothing,
  wireRecord,
  wireText,
} from "../../rpc/define-call.ts";
import { readMember } from "../../rpc/wire-member.ts";

/** Maximum number of definitions in one call. Larger payloads are rejected. */
export const DEFINITIONS_MAX = 10_000;

/** Maximum key length: a kind prefix plus an ID of up to 1,024 characters. */
const KEY_LENGTH_MAX = 1_100;

export type Fields = Readonly<Record<string, unknown>>;

export interface SyncRequest {
  /** Checksum of the caller's table. */
  readonly digest: string;
  /** Cursor: the key of the last definition received, or empty for the first page. */
  readonly after: string;
  /** True if the caller was offline for longer than tombstones are retained. */
  readonly stale?: boolean;
}

export interface SyncResponse<V> {
  /** True if both tables are equal. The response then has no definitions. */
  readonly same: boolean;
  readonly definitions: readonly Definition<V>[];
  /** Cursor for the next page. Empty on the last page. */
  readonly next: string;
  /**
   * Set if the callee was also offline for longer than tombstones are retained. Older releases omit
   * it.
   */
  readonly stale?: true;
}

/** Encodes a definition as `[key, value or null, counter, member, edit time]`. */
export function encodeDefinition<V>(definition: Definition<V>): readonly unknown[] {
  return [definition.key, definition.value, ...encodeEdit(definition)];
}

/** The key must match `keyPattern`. The value is only checked to be an object. */
export function readDefinition(input: unknown, keyPattern: RegExp): Definition<Fields> {
  const [text, fields, counter, member, at] = wireList(input, "definition", 5);
  const key = wireText(text, "key");
  if (key.length > KEY_LENGTH_MAX || !keyPattern.test(key))
    throw new WireError("a key of no such kind");
  return {
    key,
    value: fields === null ? null : wireRecord(fields, "value"),
    ...readEdit(counter, member, at),
  };
}

/** Encodes `counter, member, edit time`, the last three items of every definition. */
export function encodeEdit<V>({ version, at }: Definition<V>): readonly unknown[] {
  return [version.counter, version.member, at];
}

export function readEdit(counter: unknown, member: unknown, at: unknown) {
  return {
    version: { counter: wireCount(counter, "counter"), member: readMember(member) },
    at: wireCount(at, "at"),
  };
}

type Read<V> = (input: unknown) => Definition<V>;

/** Defines a push call. The callee responds once the definitions are on its disk. */
export function pushDefinitions<V>(
  number: number,
  name: string,
  read: Read<V>,
): Call<readonly Definition<V>[], null> {
  return defineCall({
    number,
    name,
    exact: true,
    parseRequest: (input) => readDefinitions(wireRecord(input, "push")["definitions"], read),
    parseAnswer: wireNothing,
  });
}

export function syncDefinitions<V>(
  number: number,
  name: string,
  read: Read<V>,
): Call<SyncRequest, SyncResponse<V>> {
  return defineCall({
    number,
    name,
    exact: true,
    parseRequest(input) {
      const raw = wireRecord(input, "sync");
      return {
        digest: wireText(raw["digest"], "digest"),
        after: wireText(raw["after"], "after"),
        stale: raw["stale"] === true,
      };
    },
    parseAnswer(input) {
      const raw = wireRecord(input, "sync answer");
      return {
        same: wireFlag(raw["same"], "same"),
        definitions: readDefinitions(raw["definitions"], read),
        next: wireText(raw["next"], "next"),
        ...(raw["stale"] === true ? { stale: true } : {}),
      };
    },
  });
}

function readDefinitions<V>(input: unknown, read: Read<V>): readonly Definition<V>[] {
  return wireList(input, "definitions", DEFINITIONS_MAX).map(read);
}
