/** `/sideload/reload`: reloads the sources of all sideload nodes. */

import { errorMessage } from "#lib/errors.ts";
import { failure } from "../errors.ts";
import { route } from "../route.ts";

export const sideload = [
  route("POST /sideload/reload", async (_call, services) => {
    try {
      await services.sideloads.reload();
    } catch (error) {
      throw failure(`failed to reload sideload sources: ${errorMessage(error)}`);
    }
  }),
];
