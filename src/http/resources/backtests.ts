/** `/backtests`: the alerts that a script would have raised on past data. An extension. */

import { BacktestBody, type BacktestOutput } from "#tasks/backtest/backtest-service.ts";
import { unknown } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { jsonResponse, NO_COMPRESSION, textResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const backtests = defineResource({
  name: "backtests",
  doc: "Backtests: runs of a script against past data.",
  routes: [
    {
      method: "POST",
      path: "/backtests",
      summary:
        "Runs a script against a recording, or against the InfluxDB data from `start` to `stop`, and returns the alerts that it would have raised.",
      body: BacktestBody,
      responses: {
        200: "the events of each alert node, with the values that it evaluated",
        400: "error",
        404: "error",
        500: "error",
      },
      handler: (call, services) => run(call, services, "report"),
    },
    {
      method: "GET",
      path: "/backtests/:name",
      summary: "Shows the progress of a running backtest, from 0 to 1.",
      responses: { 200: '{"read"}', 404: "error" },
      handler: progressOf,
    },
    {
      method: "POST",
      path: "/backtests/case",
      summary: "Creates a test case from the data around the first alert.",
      body: BacktestBody,
      responses: { 200: '{"case"}: the text of a `.case` file', 400: "error" },
      handler: (call, services) => run(call, services, "case"),
    },
  ],
});

function progressOf({ params }: RouteRequest, { backtests }: HttpServices): Response {
  const name = params["name"] ?? "";
  const read = backtests.progressOf(name);
  if (read === undefined) throw unknown(`no backtest ${JSON.stringify(name)} is running`);
  return jsonResponse({ read });
}

async function run(
  call: RouteRequest,
  { backtests }: HttpServices,
  wants: BacktestOutput,
): Promise<Response> {
  const { request } = call;
  call.keepOpen();
  const gzipped = await backtests.run(await jsonOf(request), wants, request.signal);
  const acceptsGzip = request.headers.get("accept-encoding")?.includes("gzip") === true;
  return textResponse(acceptsGzip ? gzipped : Bun.gunzipSync(gzipped), {
    headers: { [NO_COMPRESSION]: "1", ...(acceptsGzip ? { "Content-Encoding": "gzip" } : {}) },
  });
}
