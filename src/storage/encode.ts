/**
 * Encodes and validates writes before they are applied, so that an invalid value rejects only its
 * own commit.
 */

import { errorMessage } from "#lib/errors.ts";
import { readBack } from "#lib/read-back.ts";
import { HOW_TO_RESTORE } from "./damage.ts";
import { KEY_BYTES_MAX, VALUE_LENGTH_MAX } from "./limits.ts";
import { type AnyTableCodec, StorageError, type Write } from "./store.ts";

/** A key of this many UTF-16 units cannot exceed `KEY_BYTES_MAX`. */
const KEY_LENGTH_SAFE = KEY_BYTES_MAX / 3;

/** A write with an encoded value. `text` is `undefined` for a deletion. */
export interface EncodedWrite {
  readonly table: string;
  readonly key: string;
  readonly text: string | undefined;
}

/** True if the key is well-formed and within the length limit. */
export function isStorableKey(key: string): boolean {
  return key.isWellFormed() && !isTooLong(key);
}

const isTooLong = (key: string): boolean =>
  key.length > KEY_LENGTH_SAFE && Buffer.byteLength(key) > KEY_BYTES_MAX;

/** Encodes all writes of a commit. Throws `StorageError` if one is invalid. */
export function encodeWrites(
  writes: readonly Write[],
  known: (table: string) => boolean,
): EncodedWrite[] {
  return writes.map((write) => {
    const { key } = write;
    const table = write.kind.name;
    if (!known(table)) throw new StorageError(`unknown kind ${table}`);
    if (!key.isWellFormed()) throw new StorageError(`${table}: a key is not well-formed text`);
    if (isTooLong(key))
      throw new StorageError(`${table}: a key is longer than ${KEY_BYTES_MAX} bytes`);
    return { table, key, text: encodeValue(write) };
  });
}

function encodeValue(write: Write): string | undefined {
  if (write.value === undefined) return undefined;
  let text: string;
  try {
    text = (write.kind as AnyTableCodec).encode(write.value);
  } catch (cause) {
    const where = `${write.kind.name}/${write.key}`;
    throw new StorageError(`cannot encode ${where}: ${errorMessage(cause)}`, { cause });
  }
  if (text.length > VALUE_LENGTH_MAX)
    throw new StorageError(
      `${write.kind.name}/${write.key}: a value is longer than ${VALUE_LENGTH_MAX}`,
    );
  readBack?.(`${write.kind.name}/${write.key}`, () => write.kind.decode(text, write.key));
  return text;
}

/** Decodes a stored value. Throws a `StorageError` that names the table and key. */
export function decodeValue<T>(
  kind: { readonly name: string; decode(text: string, key: string): T },
  key: string,
  text: string,
): T {
  try {
    return kind.decode(text, key);
  } catch (cause) {
    const what = `cannot decode ${kind.name}/${key}: ${errorMessage(cause)}`;
    throw new StorageError(`${what}. ${HOW_TO_RESTORE}`, { cause });
  }
}
