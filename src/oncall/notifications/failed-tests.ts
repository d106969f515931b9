/** Remembers the contact methods whose last test has failed, because tests are not in the history. */

import { type Static, Type } from "@sinclair/typebox";
import { Integer, Text } from "#lib/decoder.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { hash52 } from "#lib/hash.ts";
import { sharedRecord } from "#lib/shared-records.ts";
import type { PersonDefinition } from "../person.ts";

const FailedTest = Type.Object({ key: Text, atMs: Integer });
export type FailedTest = Static<typeof FailedTest>;

export const failedTests = sharedRecord({
  name: "failed-test",
  idOf: ({ key }: FailedTest) => key,
  schema: FailedTest,
});

/** The key changes with the address, so a corrected contact method has no failed test. */
export function testKeyOf({ id, ways }: PersonDefinition, at: number): string {
  return `${id} ${hash52(encodeJson([ways[at]?.kind ?? "", ways[at]?.options ?? {}])).toString(36)}`;
}
