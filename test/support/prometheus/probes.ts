/** Takes a probe query apart, for fake sources. */

const PROBE = /label_replace\((?:count\(|topk\(1, )(.*?)\), "(kapacitor_probe)", "(\d+)"/g;

/** Returns each probed expression, with the labels that its result must have. No value is NaN. */
export function probesIn(query: string) {
  return [...query.matchAll(PROBE)].map(([, expression, label, index]) => ({
    expression: expression.replaceAll(" >= -Inf", ""),
    labels: { [label]: index },
  }));
}
