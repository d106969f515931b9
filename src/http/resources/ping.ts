/** `/ping`: the liveness check. The version is in the common response headers. */

import { noContent } from "../response.ts";
import { defineResource } from "../route.ts";

export const ping = defineResource({
  name: "ping",
  doc: "Liveness. Clients read X-Kapacitor-Version.",
  routes: [
    {
      method: "GET",
      path: "/ping",
      summary: "Responds if the server is up.",
      responses: { 204: "up" },
      handler: () => noContent(),
    },
    {
      method: "HEAD",
      path: "/ping",
      summary: "The same without a body.",
      responses: { 204: "up" },
      handler: () => noContent(),
    },
  ],
});
