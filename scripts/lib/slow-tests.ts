/** Test files that run only with `--full` or by name, so that a default run takes under ten minutes. */

export const SLOW_TESTS: readonly string[] = [
  "test/e2e/alert-soak.test.ts",
  "test/e2e/alertmanager-receivers.test.ts",
  "test/e2e/amtool.test.ts",
  "test/e2e/api-fuzz.test.ts",
  "test/e2e/bench.test.ts",
  "test/e2e/cluster/cluster-alerts-elastic.test.ts",
  "test/e2e/cluster/cluster-auto-join.test.ts",
  "test/e2e/cluster/cluster-fuzz.test.ts",
  "test/e2e/fault/cut-pair.test.ts",
  "test/e2e/pages/accessibility.test.ts",
  "test/e2e/pages/backtest-estimate.test.ts",
  "test/e2e/pages/faults.test.ts",
  "test/e2e/pages/load-balancer.test.ts",
  "test/e2e/profile.test.ts",
  "test/e2e/sources/kafka-takeover.test.ts",
  "test/e2e/sources/metrics-in-editor.test.ts",
  "test/e2e/sources/unreliable-prometheus.test.ts",
  "test/packages/from-source.test.ts",
  "test/packages/kubernetes.test.ts",
  "test/packages/packages.test.ts",
];
