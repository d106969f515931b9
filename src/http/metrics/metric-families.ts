/**
 * Defines the metrics of `/metrics` in terms of the counters of `/debug/vars`, with Prometheus
 * names and units.
 *
 * Only metrics that are useful for monitoring and diagnosis are included.
 */

export interface MetricFamily {
  /** Without the `_total` suffix of counters. */
  readonly name: string;
  readonly type: "counter" | "gauge";
  readonly help: string;
  readonly statistic: string;
  /** Maps each label to a tag of the statistic. Samples with equal labels are summed. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The counter, or several that differ in a label: `{ level: { crit: "crits_triggered" } }`. */
  readonly value: string | Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** Divides the counter to get base units. */
  readonly per?: number;
}

const HANDLER = { topic: "topic", handler: "handler", kind: "kind" };

export const METRIC_FAMILIES: readonly MetricFamily[] = [
  {
    name: "kapacitor_points_received",
    type: "counter",
    help: "Points that came in and that some task may want.",
    statistic: "ingress",
    labels: { database: "database", retention_policy: "retention_policy" },
    value: "points_received",
  },
  {
    name: "kapacitor_kafka_lag",
    type: "gauge",
    help: "Records of a Kafka partition that this member has not processed yet.",
    statistic: "kafka_partitions",
    labels: { group: "group", topic: "topic", partition: "partition" },
    value: "lag",
  },
  {
    name: "kapacitor_node_errors",
    type: "counter",
    help: "Points that a node of a task could not handle.",
    statistic: "nodes",
    labels: { task: "task", node: "node" },
    value: "errors",
  },
  {
    name: "kapacitor_alerts_triggered",
    type: "counter",
    help: "Events that alert nodes have raised.",
    statistic: "nodes",
    labels: { task: "task" },
    value: {
      level: {
        ok: "oks_triggered",
        info: "infos_triggered",
        warning: "warns_triggered",
        critical: "crits_triggered",
      },
    },
  },
  {
    name: "kapacitor_notifications",
    type: "counter",
    help: "Events that handlers of this member have finished with, by how it ended.",
    statistic: "alert_handlers",
    labels: HANDLER,
    value: {
      result: {
        sent: "sent",
        failed: "failed",
        expired: "expired",
        dropped: "dropped",
        superseded: "superseded",
        passed_on: "passed_on",
      },
    },
  },
  {
    name: "kapacitor_notifications_waiting",
    type: "gauge",
    help: "Events that wait for their receiver.",
    statistic: "alert_handlers",
    labels: HANDLER,
    value: "waiting",
  },
  {
    name: "kapacitor_handler_broken",
    type: "gauge",
    help: "1 when the configuration lacks what the handler names, or has switched it off.",
    statistic: "alert_handlers",
    labels: HANDLER,
    value: "broken",
  },
  {
    name: "kapacitor_alerts_owed",
    type: "gauge",
    help: "Events that wait because of a silence, or a receiver that is off or does not answer.",
    statistic: "alert_delivery",
    value: "owed",
  },
  {
    name: "kapacitor_alerts_owed_given_up",
    type: "counter",
    help: "Events that were owed for too long, or too many.",
    statistic: "alert_delivery",
    value: "owed_given_up",
  },
  {
    name: "kapacitor_alert_takeovers",
    type: "counter",
    help: "Events that this member sent because the one whose turn it was did not.",
    statistic: "alert",
    value: "secondary-handle-count",
  },
  {
    name: "kapacitor_stalled_seconds",
    type: "counter",
    help: "How long the process did not run although it had to.",
    statistic: "alert",
    value: "stalled_ms",
    per: 1_000,
  },
  {
    name: "kapacitor_cluster_members",
    type: "gauge",
    help: "Members of the cluster as this one sees them.",
    statistic: "cluster_members",
    value: {
      status: {
        alive: "alive",
        suspect: "suspect",
        failed: "failed",
        leaving: "leaving",
        left: "left",
      },
    },
  },
  {
    name: "kapacitor_clock_clamps",
    type: "counter",
    help: "Messages of members whose clocks are ahead by too much.",
    statistic: "cluster",
    value: "hlc_clamps",
  },
  {
    name: "kapacitor_http_requests",
    type: "counter",
    help: "Requests to the API.",
    statistic: "http",
    value: "requests",
  },
  {
    name: "kapacitor_http_requests_refused",
    type: "counter",
    help: "Requests that were refused, by reason.",
    statistic: "http",
    value: {
      reason: {
        overloaded: "requests_overloaded",
        denied: "requests_denied",
        too_large: "requests_too_large",
      },
    },
  },
];
