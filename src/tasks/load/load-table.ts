/** The definitions that the load directory has made, each with the checksum of its files. */

import { Type } from "@sinclair/typebox";
import { exactJsonKind } from "../task-store.ts";

/** The keys are `tasks/ID`, `rules/ID`, `templates/ID`, `people/ID`, `rotas/ID` and `handlers/TOPIC/ID`. */
export const loadKind = exactJsonKind("load", Type.Object({ digest: Type.String() }));
