/**
 * The wire and disk form of a cluster task or template, under the key `task/ID` or `template/ID`.
 *
 * Fields are read where tasks are made; here they only have to be a record, so that members of mixed versions do not lose
 * what they do not know.
 */

import type { Definition } from "../../replication/definitions/definition-table.ts";
import { type Fields, readDefinition } from "./definition-payloads.ts";

export type TaskFields = Fields;
export type TaskDefinition = Definition<TaskFields>;

export function readTask(input: unknown): TaskDefinition {
  return readDefinition(input, /^(task|template)\/./s);
}
