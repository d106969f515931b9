/** The ordinary ways to miss a page, each with the time that the manual gives for noticing it. */

import { type Chain, type Kind, RULES } from "./chain.ts";
import { type Fleet, HOSTS, VICTIM } from "./sources.ts";

export interface Fault {
  readonly name: string;
  readonly kinds: readonly Kind[];
  /** What a health alert must say. */
  readonly cause: RegExp;
  /** In minutes, or a day for the daily summary. */
  readonly within: number | "day";
  inject(chain: Chain): void;
  /** Set for the faults of the data and its source. */
  readonly change?: Partial<Fleet>;
}

/** These differ from `stream` and `promql` only in the faults that name them. */
const VARIANTS: Kind[] = ["delayed", "ratio"];
const ALL = (Object.keys(RULES) as Kind[]).filter((kind) => !VARIANTS.includes(kind));
const TASKS = ALL.filter((kind) => kind !== "posted");
const QUERIES = TASKS.filter((kind) => kind !== "stream");
const INFLUX: Kind[] = ["stream", "influxql", "flux"];

/** The interval of the rule, a timeout, a visit of the task, and `trouble-after`. */
const ERROR = 5;
/** `silent-after-min`, a count of series, and `trouble-after`. */
const LOSS = 15 + 4 + 2;
/** `late-after`, and the interval of the heartbeat. */
const LATE = 10 + 2;

const NO_DATA = /no usable data|No points received|receives no data|no data for/;
const UNQUERIED = /cannot be queried|error executing query/;
const UNSENT = /cannot send alerts|notification pending/;

const fault = (name, kinds, within, cause, inject: Fault["inject"]): Fault => ({
  name,
  kinds,
  within,
  cause,
  inject,
  change: inject.change,
});
const fleet = (change: Partial<Fleet>) =>
  Object.assign((chain: Chain) => void Object.assign(chain.fleet, change), { change });
const receivers = (change: object) => (chain: Chain) => void Object.assign(chain.receivers, change);
const edit = (from: string | RegExp, to: string) => (chain: Chain) =>
  chain.edit({ script: RULES[chain.setup.kind].rule.replace(from, to) });

export const FAULTS: readonly Fault[] = [
  fault("the source is down", QUERIES, ERROR, UNQUERIED, fleet({ server: "down" })),
  fault("the source hangs", QUERIES, ERROR, UNQUERIED, fleet({ server: "hangs" })),
  fault("the source is overloaded", QUERIES, ERROR, UNQUERIED, fleet({ server: "overloaded" })),
  fault("the source's password is changed", QUERIES, ERROR, UNQUERIED, fleet({ server: "denies" })),
  fault(
    "a proxy responds with a login page",
    QUERIES,
    LOSS,
    /cannot be queried|error executing query|no usable data/,
    fleet({ server: "login-page" }),
  ),
  fault("results are partial", ["promql", "logs"], ERROR, /partial/, fleet({ server: "partial" })),
  fault(
    "the source is removed from the configuration",
    QUERIES,
    ERROR,
    /is not running/,
    (chain) => {
      chain.hasSources = false;
      for (const { index } of chain.sim.members) chain.restart(index, false, 1_000);
    },
  ),
  fault("the sender is down", ["posted"], LOSS, /stopped sending/, fleet({ server: "down" })),
  fault(
    "the sender's token is revoked",
    ["posted"],
    ERROR,
    /credentials/,
    fleet({ server: "denies" }),
  ),
  fault(
    "one member gets no data",
    ["stream", "posted"],
    LOSS,
    /stopped sending|No points|no usable data/,
    (chain) => {
      chain.unfed.add(chain.sim.random.below(chain.setup.members));
    },
  ),
  fault("the agents stop", TASKS, LOSS, NO_DATA, fleet({ hosts: [] })),
  fault(
    "the agents write to another database",
    ["stream"],
    LOSS,
    NO_DATA,
    fleet({ database: "db2" }),
  ),
  fault("the data comes an hour late", TASKS, LOSS, NO_DATA, fleet({ lagMs: 3_600_000 })),
  fault(
    "the measurement is renamed",
    TASKS,
    LOSS,
    /no usable data|Unknown table/,
    fleet({ name: "proc" }),
  ),
  fault("the agents send seconds", ["delayed"], LOSS, /timestamps/, fleet({ sendsSeconds: true })),
  fault("the sides stop matching", ["ratio"], LOSS + 3, /no labels/, fleet({ sidesMatch: false })),
  fault(
    "scrapes become rare",
    ["ratio"],
    LOSS + 3,
    /two samples/,
    fleet({ isScrapedOften: false }),
  ),
  fault(
    "the status label is renamed",
    ["ratio"],
    LOSS + 3,
    /label status/,
    fleet({ statusLabel: "code" }),
  ),
  fault("a tag value is renamed", [...TASKS, ...VARIANTS], LOSS, NO_DATA, fleet({ dc: "europe" })),
  fault(
    "the field is renamed",
    [...INFLUX, "sql"],
    LOSS,
    /no usable data|"v"|Unknown identifier/,
    fleet({ renamed: HOSTS }),
  ),
  fault(
    "all hosts but one rename the field",
    ["stream", "influxql"],
    LOSS,
    /no data for "v"|field is missing in 3 of 4/,
    fleet({ renamed: HOSTS.slice(1) }),
  ),
  fault(
    "the field becomes a string",
    [...INFLUX, "sql"],
    LOSS,
    /string/,
    fleet({ sendsStrings: true }),
  ),
  fault(
    "an edit misspells the measurement",
    [...INFLUX, "promql", "sql"],
    LOSS,
    /no usable data|receives no data|Unknown table/,
    edit("cpu", "cpuu"),
  ),
  fault(
    "an edit misspells a tag value",
    [...INFLUX, "promql"],
    LOSS,
    NO_DATA,
    edit(/\beu\b/, "ue"),
  ),
  fault("an edit misspells the field", [...INFLUX, "sql"], LOSS, /x"/, edit(/" > 90/, 'x" > 90')),
  fault(
    "an edit breaks the message",
    TASKS,
    ERROR,
    /Nothing/,
    edit(/$/, ".message('{{ .Nothing }}')"),
  ),
  fault("an edit breaks the ID", TASKS, ERROR, /Nothing/, edit(/$/, ".id('{{ .Nothing }}')")),
  fault("an edit names another topic", TASKS, ERROR, /nobody/, edit(/$/, ".topic('other')")),
  fault("the rule is left disabled", TASKS, "day", /rule is disabled/, (chain) =>
    chain.edit({ status: "disabled" }),
  ),
  fault("the route has no integration", ALL, "day", /null notifies nobody/, (chain) =>
    chain.route('receiver: "null"'),
  ),
  fault("the route's matcher is misspelled", ALL, "day", /null notifies nobody/, (chain) =>
    chain.route("receiver: pager, matchers: [severity = critcal]"),
  ),
  fault("a time interval never ends", ALL, "day", /always/, (chain) =>
    chain.route("receiver: pager, mute_time_intervals: [always]"),
  ),
  fault("an alert that never ends inhibits the rule", ALL, "day", /inhibit/, (chain) => {
    const rule = `{source_matchers: [alertname = Watchdog], target_matchers: [host = ${VICTIM}]}`;
    chain.route(undefined, `inhibit_rules: [${rule}]`);
    if (chain.setup.kind !== "posted") chain.postOnce({ alertname: "Watchdog" });
  }),
  fault("a silence is forgotten", ALL, "day", /silence/, (chain) =>
    chain.silence("tag:host", VICTIM),
  ),
  fault("a silence matches everything", ALL, "day", /silence/, (chain) =>
    chain.silence("tag:env", "prod", false),
  ),
  fault("the receiver is down", ALL, LATE, UNSENT, receivers({ pager: "down" })),
  fault("the receiver hangs", ALL, LATE, UNSENT, receivers({ pager: "hangs" })),
  fault("the receiver rejects its key", ALL, LATE, UNSENT, receivers({ pager: "rejects" })),
  fault("all receivers are down", ALL, LATE, UNSENT, receivers({ pager: "down", chat: "down" })),
  fault(
    "all receivers reject their keys",
    ALL,
    LATE,
    UNSENT,
    receivers({ pager: "rejects", chat: "rejects" }),
  ),
  fault("one member cannot reach the receivers", ALL, LATE, UNSENT, (chain) => {
    chain.firewalled.add(chain.sim.random.below(chain.setup.members));
  }),
];
