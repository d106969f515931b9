/**
 * Records that all members share: what one member writes, every member has.
 *
 * A kind of them is one declaration beside its owner:
 *
 *     export const people = sharedRecord<Person>({
 *       name: "person",
 *       idOf: ({ id }) => id,
 *       decode: ({ id, mail }) => ({ id: textOf(id), mail: textOf(mail) }), // throws on what is none
 *       countMax: 5_000,
 *     });
 *
 * Where the daemon makes its owner, `cluster.shared.of(people)` opens the table of the kind, once:
 *
 *     table.get("ann");                          // from memory, as are table.list() and table.size
 *     const saved = await table.put(ann);        // on this member's disk, and on its way to the others
 *     await saved.everywhere();                  // names members that are there and have not got it
 *     await table.delete("ann");                 // stays deleted, also for members that are away
 *     table.onChange((changes) => …);            // edits of this member and of all others
 *
 * Kinds on which alerts depend are opened in `daemon/cluster/cluster-parts.ts`, before messages of other members are read.
 *
 * Nothing else is needed: disk, backup, calls between members, those that were away, `member add` and `member remove` are the
 * same for all kinds (`cluster/replication/shared/`). Of two edits the later one wins on all members. A member that does not
 * know a kind, as its release is older, keeps its records for the others. To add a field later, let `decode` do without it:
 * members of earlier releases keep what they do not know when they change a record.
 */

import { SHARED_RECORD_LENGTH_MAX, SHARED_RECORDS_MAX } from "./limits.ts";

/** The declaration of a kind of shared records. */
export interface SharedRecord<T extends object> {
  /** Singular, lower case, with dashes; in keys on disk and between members, so it never changes. */
  readonly name: string;
  /** At most 1,000 characters. */
  idOf(value: T): string;
  /** The record as an object that JSON can hold. */
  encode(value: T): object;
  /** Throws on fields that are no such record. Whole numbers from 2^53 on come as `bigint`. */
  decode(fields: Fields): T;
  /** Records that there may be; further ones are refused. */
  readonly countMax: number;
  /** Characters of one record as JSON; a longer one is refused. */
  readonly lengthMax: number;
}

export type Fields = Readonly<Record<string, unknown>>;

type Spec<T extends object> = Pick<SharedRecord<T>, "name" | "idOf" | "decode"> &
  Partial<SharedRecord<T>>;

/** `encode`: only for values that JSON does not say as they are. */
export function sharedRecord<T extends object>(spec: Spec<T>): SharedRecord<T> {
  if (!/^[a-z][a-z-]{0,50}$/.test(spec.name)) throw new Error(`no name of a kind: ${spec.name}`);
  return {
    encode: (value) => value,
    countMax: SHARED_RECORDS_MAX,
    lengthMax: SHARED_RECORD_LENGTH_MAX,
    ...spec,
  };
}

/** All records of a kind, the same on every member that can be reached. */
export interface SharedTable<T extends object> {
  readonly size: number;
  get(id: string): T | undefined;
  /** In order of their IDs. */
  list(): readonly T[];
  /** Makes or replaces one. Rejects with `SharedRecordError`, or with `StorageError`; nothing has changed then. */
  put(value: T): Promise<Saved>;
  /** Rejects with `StorageError`. */
  delete(id: string): Promise<Saved>;
  /** Called after changes by any member. The caller of an edit waits until the returned promise resolves. */
  onChange(listener: (changes: readonly SharedChange<T>[]) => Promise<void> | void): void;
}

/** An edit that is on this member's disk. */
export interface Saved {
  /**
   * Resolves when all members that are there have it on disk, or after two seconds: with the addresses of those that have
   * not. They get it when they are back.
   */
  everywhere(): Promise<readonly string[]>;
}

export interface SharedChange<T> {
  readonly id: string;
  /** Absent: it was deleted. */
  readonly now: T | undefined;
  readonly before: T | undefined;
}

/** The record cannot be taken, as the text says in one line. */
export class SharedRecordError extends Error {
  override name = "SharedRecordError";
}
