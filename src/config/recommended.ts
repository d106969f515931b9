/**
 * The settings that a new installation should have. They cannot be the built-in defaults, because an
 * upgrade must not change behaviour. The key `defaults` implies them.
 */

import { RULE_DEFAULTS } from "./sections/prometheus-rules.ts";

const SEVERITIES = [...RULE_DEFAULTS["critical-severities"], "P1", "sev1", "urgent"];

/** The TOML lines of each section. */
type Sections = Readonly<Record<string, string>>;

const SINCE_1_4: Sections = {
  http: `  # If a write has an invalid line, its other lines are still accepted.
  partial-writes = true
`,
  alert: `  # A receiver with "global = true" gets every alert, except those that another handler already sends to it.
  global-once = true
  # In a cluster, each rule runs on three members. More members spread the rules, but each still receives every point.
  task-redundancy = 3
  # Emails have subjects such as "Critical: DiskFull on 2 hosts in prod".
  subject-style = "summary"
  # Notifications show a chart of the value that raised the alert.
  charts = true
  # Once there are routes, all alerts go through them instead of to global receivers, including health alerts.
  route-topics = ["*"]
  # That includes the alerts of scripts that name no topic and no handler.
  task-topics = true
  # Send health alerts about overload and unusable data. Otherwise they only appear in the web UI and in doctor.
  notify-all-health-alerts = true
`,
  task: `  # Free the memory that rules use for hosts and containers that are gone, unless their alert is firing.
  forget-silent = true
`,
  cluster: `  # Tasks, templates and settings that are defined through the API apply to all members of a cluster.
  share-by-default = true
`,
  "prometheus-rules": `  # Read every YAML document of a rule file, as vmalert does.
  all-documents = true
  # Values of the severity label that make an alert from Prometheus CRITICAL.
  critical-severities = [${SEVERITIES.map((one) => JSON.stringify(one)).join(", ")}]
`,
};

const SINCE_1_5: Sections = {
  alert: `  # Critical alerts that reach nobody are summarized daily. The heartbeat fails while a health alert cannot reach anybody.
  report-unreached = true
  # A database that is down raises one critical health alert, and does not trigger the deadman alerts of its rules.
  source-alerts = true
  # A rule whose data has stopped or was renamed sends a health alert.
  report-lost-input = true
`,
  task: `  # With .missingData('fire', DURATION), a host that stops while others report raises the alert.
  compare-hosts = true
  # SQL queries run in the database's own time zone, as in psql and mysql.
  sql-time-zone = "database"
  # Log queries never go to Prometheus, and a team can query a log store only if the store's "teams" key lists it.
  restrict-log-stores = true
`,
  "prometheus-rules": `  # VictoriaLogs rules run this far behind, as in vmalert, so that log lines that arrive late are counted.
  vlogs-eval-delay = "30s"
  # The alerts of VMRule objects have vmalert's label alertgroup. Use "all" if your plain rule files come from vmalert too.
  alertgroup-label = "vmrule"
`,
};

const SINCE_1_6: Sections = {
  alert: `  # apply fails when it skips the routes.
  fail-skipped-routes = true
  # export removes the files of deleted definitions, and fails when both a file and the server have changed.
  merge-exports = true
  # A result that exceeds its rule's limit pages at once, at the level of the alerts that are ignored.
  report-exceeded-limits = true
  # When a firing health alert gains a rule or a sender, a follow-up alert names it.
  follow-up-health-alerts = true
  # The daily summary includes alerts that have ended, and leaves out those that are muted on purpose.
  summarize-whole-day = true
  # PagerDuty and Opsgenie page again when an alert joins a group that was acknowledged in Kapacitor.
  reopen-groups = true
  # Incidents are kept for a year.
  history-retention = "8784h"
  # A rule that cannot use its data, for example after a label was renamed, sends a health alert.
  report-unusable-input = true
  # A sender that keeps writing to two partitions raises a health alert.
  report-doubled-senders = true
`,
};

const SINCE_1_7: Sections = {
  alert: `  # An acknowledgement ends if a reassignment gets no answer, the alert returns after the shift, or its job keeps failing.
  expire-stale-acks = true
`,
};

const SINCE_1_8: Sections = {
  http: `  # Successful writes, pings and reads of the web UI are not logged.
  log-routine-requests = false
`,
  alert: `  # A token or certificate that is about to expire sends a health alert, and so does a request with an expired token.
  report-expiring-credentials = true
  # The daily summary lists firing alerts whose data has stopped, and rules that resolve missing series report lost input.
  report-stale-data = true
`,
};

const SINCE_1_9: Sections = {
  alert: `  # A device that keeps sending email to a revoked or expired address raises a health alert.
  report-rejected-emails = true
  # Shift reminders and handoff announcements list the rota's firing critical incidents.
  list-open-incidents = true
`,
};

const SINCE_1_10: Sections = {
  alert: `  # The health alert is critical when Kafka cannot be read, or when lag hides silent hosts.
  critical-kafka-alerts = true
`,
};

/** The settings that each value of `defaults` adds to those before it. Released entries never change. */
const ADDED: readonly (readonly [defaults: string, sections: Sections])[] = [
  ["1.4", SINCE_1_4],
  ["1.5", SINCE_1_5],
  ["1.6", SINCE_1_6],
  ["1.7", SINCE_1_7],
  ["1.8", SINCE_1_8],
  ["1.9", SINCE_1_9],
  ["1.10", SINCE_1_10],
];

/** Returns the settings that a value of `defaults` implies. */
export function impliedSettings(defaults: unknown): Sections {
  const implied: Record<string, string> = {};
  const count = ADDED.findIndex(([value]) => value === defaults) + 1;
  for (const [, sections] of ADDED.slice(0, count)) {
    for (const [name, lines] of Object.entries(sections))
      implied[name] = (implied[name] ?? "") + lines;
  }
  return implied;
}

/** The value that `init` writes. */
export const LATEST_DEFAULTS = ADDED.at(-1)?.[0];

export const RECOMMENDED: Sections = impliedSettings(LATEST_DEFAULTS);

/** Returns these sections as TOML. */
export function sectionsText(sections: Sections): string {
  return Object.entries(sections)
    .map(([name, lines]) => `\n[${name}]\n${lines}`)
    .join("");
}
