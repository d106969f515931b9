/** `/ping`: the liveness check. The version is in the common response headers. */

import { noContent } from "../response.ts";
import { route } from "../route.ts";

export const ping = [route("GET /ping", () => noContent()), route("HEAD /ping", () => noContent())];
