/** `/metrics`: the daemon's own metrics in the Prometheus format. */

import { TimeSlice } from "#lib/yield.ts";
import { METRIC_FAMILIES } from "../metrics/metric-families.ts";
import { labelText, type Metric, metricsOf, metricsText } from "../metrics/metrics-text.ts";
import { gatherStatistics } from "../metrics/statistics.ts";
import { route } from "../route.ts";
import type { HttpServices } from "../services.ts";

const TYPES = {
  prometheus: "text/plain; version=0.0.4; charset=utf-8",
  openmetrics: "application/openmetrics-text; version=1.0.0; charset=utf-8",
} as const;

export const metrics = [
  route("GET /metrics", async ({ request }, services) => {
    const accepted = request.headers.get("accept") ?? "";
    const form = accepted.includes("application/openmetrics-text") ? "openmetrics" : "prometheus";
    const slice = new TimeSlice(services.clock);
    const families = await metricsOf(
      METRIC_FAMILIES,
      await gatherStatistics(services, slice),
      slice,
    );
    const text = await metricsText([...own(services), ...families], form, slice);
    return text.toResponse({ "Content-Type": TYPES[form] });
  }),
];

/** Metrics that no statistic contains. */
function own(services: HttpServices): readonly Metric[] {
  const { tasks, enabled } = services.tasks.counts();
  const memory = services.process.memory();
  return [
    {
      name: "kapacitor_build_info",
      type: "gauge",
      help: "Always 1, labelled with the version.",
      samples: new Map([[labelText([["version", services.version.build]]), 1]]),
    },
    {
      name: "kapacitor_tasks",
      type: "gauge",
      help: "Tasks defined on this member, by status.",
      samples: new Map([
        [labelText([["status", "enabled"]]), enabled],
        [labelText([["status", "disabled"]]), tasks - enabled],
      ]),
    },
    {
      name: "process_resident_memory_bytes",
      type: "gauge",
      help: "Resident memory size in bytes.",
      samples: new Map([["", memory.rss]]),
    },
  ];
}
