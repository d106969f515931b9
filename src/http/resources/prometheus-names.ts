/** `/prometheus`: what the databases hold that are asked in PromQL, so that scripts can be written for it. Ours. */

import { errorMessage } from "#lib/errors.ts";
import { badRequest } from "../errors.ts";
import { answerJson } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const prometheusNames = defineResource({
  name: "prometheus-names",
  doc: "Names in each [[prometheus]].",
  routes: [
    {
      method: "GET",
      path: "/prometheus/metrics",
      summary: "Lists the metrics of the last hour of each [[prometheus]].",
      answers: {
        200: '{"databases": [{"name", "metrics", "error"}]}, the default one first',
      },
      answer: showMetrics,
    },
    {
      method: "GET",
      path: "/prometheus/labels",
      summary: "Lists the labels of a metric.",
      query: {
        metric: "Its name.",
        database: "Name of the [[prometheus]]; the default one if empty.",
      },
      answers: { 200: '{"labels"}', 400: "error" },
      answer: showLabels,
    },
  ],
});

async function showMetrics({ request }: Call, { metrics }: HttpServices): Promise<Response> {
  const databases = metrics.databases.map(async (name) => {
    try {
      const found = await metrics.names(name, undefined, request.signal);
      return { name, metrics: found, error: "" };
    } catch (error) {
      return { name, metrics: [], error: errorMessage(error) };
    }
  });
  return answerJson({ databases: await Promise.all(databases) });
}

async function showLabels({ request, query }: Call, { metrics }: HttpServices): Promise<Response> {
  const metric = query.get("metric") ?? "";
  if (metric === "") throw badRequest("must provide metric");
  try {
    const names = await metrics.names(query.get("database") ?? "", metric, request.signal);
    return answerJson({ labels: names.filter((name) => name !== "__name__") });
  } catch (error) {
    throw badRequest(errorMessage(error));
  }
}
