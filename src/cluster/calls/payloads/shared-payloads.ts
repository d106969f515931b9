/** The wire and disk form of a shared record, under the key `KIND/ID`. Its fields are read where its kind is declared. */

import type { Definition } from "../../replication/definitions/definition-table.ts";
import { type Fields, readDefinition } from "./definition-payloads.ts";

export type SharedDefinition = Definition<Fields>;

export function readShared(input: unknown): SharedDefinition {
  return readDefinition(input, /^[a-z][a-z-]*\/./s);
}
