/** The context as the layers above the groups of routes see it. */

import type { Routing } from "../context.ts";
import type { RoutesContext } from "../routes/context.ts";
import type { GroupTurns } from "../routes/group-turns.ts";

export interface FullContext extends RoutesContext {
  readonly routing: Routing & { readonly turns?: GroupTurns };
}

/** Only `AlertService` and `RoutedHandlers` may write. */
export type WritableContext = { -readonly [Field in keyof FullContext]: FullContext[Field] };
