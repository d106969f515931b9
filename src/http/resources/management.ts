/** `/-/healthy`, `/-/ready` and `/-/reload`, as in Prometheus and Alertmanager. */

import { ApiError } from "../errors.ts";
import { route } from "../route.ts";

const ok = (): Response =>
  new Response("OK", { headers: { "Content-Type": "text/plain; charset=utf-8" } });

export const management = [
  route("GET /-/healthy", ok),
  route("HEAD /-/healthy", () => {}),
  // The API starts listening last, so a server that responds is ready.
  route("GET /-/ready", ok),
  route("HEAD /-/ready", () => {}),
  route("POST /-/reload", async (call, services) => {
    call.keepOpen();
    const errors = await services.reload();
    if (errors.length > 0)
      throw new ApiError(500, `failed to reload: ${errors.join("\n")}`, "text");
  }),
];
