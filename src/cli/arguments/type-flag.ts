/** `-type` of definitions: users give it, although the server finds the type in the script. */

import type { Flags } from "./flags.ts";
import { TASK_TYPES } from "./positionals.ts";

/** The type as a member of the request. Unknown types have always been ignored. */
export function typeMember(flags: Flags): { readonly type?: (typeof TASK_TYPES)[number] } {
  const type = TASK_TYPES.find((known) => known === flags.text("type"));
  return type === undefined ? {} : { type };
}
