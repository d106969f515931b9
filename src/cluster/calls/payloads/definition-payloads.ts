/**
 * The part that all replicated definitions share on the wire: everything but the value, and sync.
 *
 * The owner of a kind reads its values.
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
import { readMember } from "./alert-payloads.ts";

/** Definitions in one call; further ones are the sender's fault. */
export const DEFINITIONS_MAX = 10_000;

/** Longest key: a kind, and an ID of at most 1,024 characters. */
const KEY_LENGTH_MAX = 1_100;

export type Fields = Readonly<Record<string, unknown>>;

export interface SyncRequest {
  /** Digest of the asker's table. */
  readonly digest: string;
  /** Key of the last definition already received; empty at first. */
  readonly after: string;
  /** The asker was away for longer than deletions are remembered. */
  readonly stale?: boolean;
}

export interface SyncAnswer<V> {
  /** The whole tables are equal; nothing follows. */
  readonly same: boolean;
  readonly definitions: readonly Definition<V>[];
  /** To be given as `after` next; empty when this was the last page. */
  readonly next: string;
  /** The answering member was away for that long, too; members of earlier releases do not say so. */
  readonly stale?: true;
}

/** The whole of one whose key is written as it is: `[key, value or null, counter, member, edited at]`. */
export function encodeDefinition<V>(definition: Definition<V>): readonly unknown[] {
  return [definition.key, definition.value, ...encodeEdit(definition)];
}

/** `isKey`: what keys of its kind look like. Values only have to be records: their owner reads them. */
export function readDefinition(input: unknown, isKey: RegExp): Definition<Fields> {
  const [text, fields, counter, member, at] = wireList(input, "definition", 5);
  const key = wireText(text, "key");
  if (key.length > KEY_LENGTH_MAX || !isKey.test(key)) throw new WireError("a key of no such kind");
  return {
    key,
    value: fields === null ? null : wireRecord(fields, "value"),
    ...readEdit(counter, member, at),
  };
}

/** `counter, member, edited at`, the tail of every definition. */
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

/** Answered when the definitions are on the receiver's disk. */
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
): Call<SyncRequest, SyncAnswer<V>> {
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
