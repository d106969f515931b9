/**
 * `/prometheus`: the metric and label names in each `[[prometheus]]` server, to help with writing
 * scripts. An extension.
 */

import { errorMessage } from "#lib/errors.ts";
import { badRequest } from "../errors.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const prometheusNames = defineResource({
  name: "prometheus-names",
  doc: "Metric and label names in each [[prometheus]] server.",
  routes: [
    {
      method: "GET",
      path: "/prometheus/metrics",
      summary: "Lists the metrics that each [[prometheus]] server has seen in the last hour.",
      responses: {
        200: '{"databases": [{"name", "metrics", "error"}]}, the default one first',
      },
      handler: showMetrics,
    },
    {
      method: "GET",
      path: "/prometheus/labels",
      summary: "Lists the labels of a metric.",
      query: {
        metric: "The metric name.",
        database: "The name of the [[prometheus]] server. Default: the default server.",
      },
      responses: { 200: '{"labels"}', 400: "error" },
      handler: showLabels,
    },
  ],
});

async function showMetrics(
  { request }: RouteRequest,
  { metrics }: HttpServices,
): Promise<Response> {
  const databases = metrics.databases.map(async (name) => {
    try {
      const found = await metrics.names(name, undefined, request.signal);
      return { name, metrics: found, error: "" };
    } catch (error) {
      return { name, metrics: [], error: errorMessage(error) };
    }
  });
  return jsonResponse({ databases: await Promise.all(databases) });
}

async function showLabels(
  { request, query }: RouteRequest,
  { metrics }: HttpServices,
): Promise<Response> {
  const metric = query.get("metric") ?? "";
  if (metric === "") throw badRequest("must provide metric");
  try {
    const names = await metrics.names(query.get("database") ?? "", metric, request.signal);
    return jsonResponse({ labels: names.filter((name) => name !== "__name__") });
  } catch (error) {
    throw badRequest(errorMessage(error));
  }
}
