/** The `-type` flag. It is optional, because the server infers the type from the script. */

import type { Flags } from "./flags.ts";
import { TASK_TYPES } from "./positionals.ts";

/** The `type` property of the request. Unknown types are ignored, for compatibility. */
export function typeProperty(flags: Flags): { readonly type?: (typeof TASK_TYPES)[number] } {
  const type = TASK_TYPES.find((known) => known === flags.text("type"));
  return type === undefined ? {} : { type };
}
