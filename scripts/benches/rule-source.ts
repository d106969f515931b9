/** A mock of Prometheus for the rules of `rule-files.ts`. */

import { PrometheusMock } from "../lab/prometheus-mock.ts";

const FIRING_SERIES = 3;
const RULE = /^rate\(errors_total\{job="job(\d+)"\}\[5m\]\) > \d+$/;
const PROBE = /"kapacitor_probe", "(\d+)"/g;

/** Every selector has series, and one rule in `firingEvery` fires. */
function seriesFor(query: string, firingEvery: number): readonly object[] {
  const rule = RULE.exec(query)?.[1];
  if (rule === undefined)
    return [...query.matchAll(PROBE)].map(([, i]) => ({ kapacitor_probe: i }));
  const length = Number(rule) % firingEvery === 0 ? FIRING_SERIES : 0;
  return Array.from({ length }, (_, i) => ({ job: `job${rule}`, instance: `host-${i}:9100` }));
}

export function startPrometheus(stack: AsyncDisposableStack, firingEvery = 50): PrometheusMock {
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  prometheus.answer = ({ path, params }) => {
    if (!path.endsWith("/query")) return undefined;
    const time = params.get("time") ?? "";
    const value = [Number(time) || Date.parse(time) / 1_000, "1"];
    const result = seriesFor(params.get("query") ?? "", firingEvery).map((metric) => ({
      metric,
      value,
    }));
    return Response.json({ status: "success", data: { resultType: "vector", result } });
  };
  return prometheus;
}
