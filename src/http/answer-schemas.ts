/**
 * Response schemas for the OpenAPI document. A test validates every response in the API transcripts
 * against them, so each schema has exactly the fields that its route sends.
 */

import { type TProperties, type TSchema, Type } from "@sinclair/typebox";
import { levelName } from "#alert/level.ts";
import { V2_WRITE } from "./route.ts";

const text = Type.String();
const integer = Type.Integer();
const boolean = Type.Boolean();
const time = Type.String({ description: "RFC 3339." });
const duration = Type.String({ description: "A duration such as 1m30s." });
const level = Type.Union(([0, 1, 2, 3] as const).map((one) => Type.Literal(levelName(one))));
const anything = Type.Record(Type.String(), Type.Unknown());
const link = Type.Object({ rel: text, href: text });

const list = (name: string, item: TSchema, others: TProperties = {}): TSchema =>
  Type.Object({ ...others, [name]: Type.Array(item) });

const texts = Type.Record(text, text);
const promAlert = Type.Object({
  labels: texts,
  annotations: texts,
  state: text,
  activeAt: time,
  value: text,
});
const evaluated = { evaluationTime: Type.Number(), lastEvaluation: time };
const ruleGroup = Type.Object({
  name: text,
  file: text,
  interval: Type.Number(),
  limit: integer,
  ...evaluated,
  rules: Type.Array(
    Type.Object({
      state: text,
      name: text,
      query: text,
      labels: texts,
      annotations: texts,
      duration: Type.Number(),
      keepFiringFor: Type.Number(),
      alerts: Type.Optional(Type.Array(promAlert)),
      health: text,
      lastError: Type.Optional(text),
      type: text,
      ...evaluated,
    }),
  ),
});

const error = Type.Object({ error: text, message: Type.Optional(text) });
/** InfluxDB 2 clients expect an error code. */
const codedError = Type.Object({ code: text, message: text });

/** The schema of the error responses of the route at `path`. */
export const errorSchema = (path: string): TSchema => (path === V2_WRITE ? codedError : error);

const variables = Type.Record(
  text,
  Type.Object({ type: text, value: Type.Unknown(), description: text }),
);
const script = { type: text, script: text, vars: variables, dot: text, error: text };
const changes = { created: time, modified: time };
const template = Type.Object({ link, id: text, ...script, ...changes });
const task = Type.Object({
  link,
  id: text,
  "template-id": Type.Optional(text),
  ...script,
  ...changes,
  dbrps: Type.Array(Type.Object({ db: text, rp: text })),
  status: text,
  executing: boolean,
  stats: Type.Union([Type.Null(), anything]),
  "last-enabled": time,
  cluster: Type.Optional(Type.Unknown()),
});
const series = Type.Object({
  series: Type.Union([
    Type.Null(),
    Type.Array(
      Type.Object({
        name: Type.Optional(text),
        tags: Type.Optional(Type.Record(text, text)),
        columns: Type.Optional(Type.Array(text)),
        values: Type.Optional(Type.Array(Type.Array(Type.Unknown()))),
      }),
    ),
  ]),
});

const progress = { date: time, error: text, status: text, progress: Type.Number() };
const recording = Type.Object({ link, id: text, type: text, size: integer, ...progress });
const replay = Type.Object({
  link,
  id: text,
  task: text,
  recording: text,
  "recording-time": boolean,
  clock: text,
  ...progress,
  stats: Type.Optional(Type.Union([Type.Null(), anything])),
});

const topic = Type.Object({
  link,
  id: text,
  level,
  collected: integer,
  "events-link": link,
  "handlers-link": link,
});
const event = Type.Object({
  link,
  id: text,
  state: Type.Object({ message: text, details: text, time, duration, level }),
});
const handler = Type.Object({
  link,
  id: text,
  kind: text,
  match: text,
  options: Type.Union([Type.Null(), anything]),
  group: Type.Optional(anything),
  keep: Type.Optional(text),
  after: Type.Optional(text),
  repeat: Type.Optional(text),
});
const matcher = Type.Object({ name: text, value: text, isRegex: boolean, isEqual: boolean });
const silence = Type.Object({
  link,
  id: text,
  status: text,
  starts: time,
  ends: time,
  author: text,
  comment: text,
  matchers: Type.Array(matcher),
  plan: Type.Optional(text),
});
const silencePlan = Type.Object({
  id: text,
  zone: text,
  hours: text,
  author: text,
  comment: text,
  matchers: Type.Array(matcher),
});
const historyEvent = Type.Partial(
  Type.Object({
    topic: text,
    id: text,
    time,
    at: time,
    level,
    previousLevel: level,
    message: text,
    tags: Type.Record(text, text),
    task: text,
    fields: anything,
    handlers: Type.Array(
      Type.Object({ handler: text, outcome: text, reason: text, at: time, member: text }),
    ),
  }),
);
const noise = { task: text, alerts: integer, trouble: duration, level };
const mark = Type.Object({ id: text, time, text, user: text });
const trace = Type.Object({
  time,
  level,
  previousLevel: level,
  steps: Type.Array(
    Type.Object({
      stage: text,
      handler: text,
      verdict: text,
      reason: text,
      at: time,
      member: Type.Optional(text),
    }),
  ),
});

const user = Type.Object({ link, name: text, type: text, permissions: Type.Array(text) });
const session = Type.Object({
  name: text,
  type: text,
  permissions: Type.Array(text),
  authentication: boolean,
});
const configElement = Type.Object({
  link,
  options: anything,
  redacted: Type.Union([Type.Null(), Type.Array(text)]),
  file: Type.Optional(anything),
  added: Type.Optional(Type.Literal(true)),
});
const configSection = list("elements", configElement, { link });
const service = Type.Object({ link, name: text, options: anything });

const nullableTime = Type.Union([Type.Null(), time]);
const ack = Type.Object({
  topic: text,
  event: text,
  level,
  user: text,
  verified: boolean,
  since: time,
  until: nullableTime,
  comment: text,
  ended: Type.Optional(text),
  asked: Type.Union([Type.Null(), Type.Object({ handler: text, since: time })]),
});
const person = Type.Object({
  id: text,
  name: text,
  zone: text,
  away: Type.Array(text),
  ways: Type.Array(
    Type.Object({
      kind: text,
      after: Type.Optional(text),
      options: Type.Optional(Type.Union([Type.Null(), anything])),
    }),
  ),
});
const rota = Type.Object({
  id: text,
  zone: text,
  people: Type.Array(text),
  turn: text,
  hours: Type.Optional(text),
  rest: Type.Optional(text),
});
const shift = Type.Object({
  from: time,
  until: nullableTime,
  who: Type.Union([Type.Null(), text]),
  rota: text,
  instead: Type.Optional(text),
  swap: Type.Optional(text),
  gap: Type.Optional(text),
  missing: Type.Optional(Type.Object({ who: text, why: text })),
});
const swap = Type.Object({
  id: text,
  rota: text,
  who: text,
  from: time,
  until: time,
  by: text,
  asked: boolean,
});
const calendarAddress = Type.Object({
  path: Type.Union([Type.Null(), text]),
  url: Type.Optional(text),
});
const testNotification = Type.Object({
  who: text,
  way: integer,
  kind: text,
  error: Type.Optional(text),
});
const maybe = (schema: TSchema): TSchema => Type.Union([Type.Null(), schema]);
const nightReport = Type.Object({
  from: time,
  until: time,
  zone: text,
  title: text,
  lead: text,
  text,
  alerts: Type.Array(
    Type.Object({
      topic: text,
      id: text,
      task: text,
      level,
      message: text,
      time,
      woke: Type.Array(text),
      notified: Type.Array(Type.Object({ who: text, name: text, kind: text, time })),
      holder: maybe(Type.Object({ who: text, time })),
      ended: maybe(time),
      had: text,
      over: text,
      comment: text,
    }),
  ),
  rules: Type.Array(
    Type.Object({
      task: text,
      woke: integer,
      last: time,
      why: text,
      change: maybe(
        Type.Object({
          words: text,
          leaves: integer,
          of: integer,
          edit: maybe(Type.Object({ from: integer, to: integer, text })),
        }),
      ),
    }),
  ),
});
const coverageProblem = Type.Object({
  rota: text,
  kind: text,
  from: time,
  until: time,
  who: Type.Optional(text),
  says: text,
});
const handlerOutcome = Type.Object({ handler: text, outcome: text, reason: text, at: time });
const listedEvent = Type.Object({
  topic: text,
  id: text,
  level,
  message: text,
  time,
  duration,
  silence: text,
  task: text,
  stuck: text,
  tags: Type.Union([Type.Null(), Type.Record(text, text)]),
  changes: Type.Array(Type.Object({ time, level })),
  handlers: Type.Array(handlerOutcome),
  acknowledged: Type.Union([Type.Null(), ack]),
  next: Type.Array(Type.Object({ handler: text, at: time })),
});
const health = Type.Object({
  topic: text,
  handler: text,
  health: text,
  waiting: integer,
  reason: text,
  shownIn: Type.Optional(text),
});
const queue = Type.Object({
  link,
  topic: text,
  handler: text,
  kind: text,
  sent: integer,
  failed: integer,
  retried: integer,
  superseded: integer,
  expired: integer,
  dropped: integer,
  waiting: integer,
  inFlight: integer,
  slowed: integer,
  stopped: Type.Object({ matchFalse: integer, matchError: integer, silenced: integer }),
  lastError: text,
  broken: text,
  health: text,
  perSecond: Type.Union([Type.Null(), Type.Number()]),
  waits: Type.Array(Type.Object({ reason: text, events: integer, next: Type.Optional(time) })),
  groups: Type.Optional(Type.Array(Type.Object({ name: text, count: integer, due: time }))),
});

const addresses = { "gossip-address": text, "rpc-address": text, "api-address": text };
const member = Type.Object({
  id: text,
  ...addresses,
  roles: Type.Array(text),
  status: text,
  zone: Type.Optional(text),
});
const cluster = Type.Object({
  id: text,
  state: text,
  "local-member-id": text,
  members: Type.Array(member),
  encryption: Type.Optional(anything),
});
const number = Type.Number();
const nullable = Type.Union([Type.Null(), integer]);
const between = { from: text, to: text };
const doctorReport = Type.Object({
  id: text,
  "local-member-id": text,
  ok: boolean,
  members: Type.Array(
    Type.Object({
      id: text,
      "api-address": text,
      status: text,
      answered: boolean,
      version: text,
      delivery: Type.Union([
        Type.Null(),
        Type.Object({ records: integer, overdue: integer, deferred: integer, retrying: integer }),
      ]),
    }),
  ),
  checks: Type.Array(
    Type.Object({
      ...between,
      check: text,
      address: text,
      ok: boolean,
      ms: number,
      fault: text,
      detail: text,
    }),
  ),
  clocks: Type.Array(Type.Object({ ...between, "offset-ms": number, "error-ms": number })),
  problems: Type.Array(Type.Object({ ...between, check: text, problem: text, advice: text })),
});
const owner = Type.Object({
  id: text,
  "api-address": text,
  status: text,
  home: boolean,
  acting: boolean,
  answered: boolean,
  handlers: nullable,
  pending: nullable,
  sending: nullable,
});
const udf = Type.Object({
  name: text,
  wants: text,
  provides: text,
  options: Type.Record(text, Type.Array(text)),
});

const place = Type.Union([
  Type.Null(),
  Type.Object({ from: integer, to: integer }),
  Type.Object({ var: text }),
]);
const threshold = { operator: text, value: Type.Number(), place };
const backtested = Type.Object({
  node: text,
  line: integer,
  topic: text,
  handlers: Type.Array(text),
  field: text,
  levels: Type.Array(Type.Object({ level, ...threshold })),
  held: Type.Union([
    Type.Null(),
    Type.Object({ ...threshold, counts: text, "unit-ms": Type.Number() }),
  ]),
  "repeats-ms": Type.Union([Type.Null(), Type.Number()]),
  "changes-only": boolean,
  simple: boolean,
  counts: Type.Record(text, integer),
  events: Type.Array(Type.Object({ id: text, time, level, message: text, group: text })),
  series: Type.Array(
    Type.Object({
      group: text,
      name: text,
      tags: Type.Record(text, text),
      times: Type.Array(Type.Number({ description: "Milliseconds since 1970." })),
      values: Type.Array(Type.Number()),
    }),
  ),
  "series-left-out": integer,
  thinned: boolean,
});
const diagnostic = Type.Object({ line: integer, char: integer, message: text, hint: text });
const scriptNode = Type.Object({ name: text, line: integer, parents: Type.Array(text) });
const word = { name: text, takes: text, doc: text };

/** By method, path of the route and status. */
export const RESPONSE_SCHEMAS: Readonly<Record<string, TSchema>> = {
  "GET /alerts/events 200": list("events", listedEvent, {
    total: integer,
    levels: Type.Record(text, integer),
  }),
  "GET /alerts/acks 200": list("acks", ack),
  "POST /alerts/acks 200": list("acks", ack, { unreached: Type.Array(text) }),
  "POST /alerts/ends 200": Type.Object({
    ended: Type.Array(Type.Object({ topic: text, event: text })),
  }),
  "GET /alerts/health 200": list("handlers", health, { "own-receivers": integer }),
  "GET /alerts/kinds 200": list(
    "kinds",
    Type.Object({ name: text, doc: text, options: Type.Array(Type.Object(word)) }),
  ),
  "POST /alerts/tests 200": Type.Object({
    topic: text,
    handler: text,
    success: boolean,
    message: text,
  }),
  "GET /alerts/topics/:topic/handlers/:handler/queue 200": queue,
  "POST /backtests 200": Type.Object({
    type: text,
    start: text,
    stop: text,
    alerts: Type.Array(backtested),
    measurements: Type.Array(text),
    errors: Type.Array(Type.Object({ node: text, error: text })),
  }),
  "GET /backtests/:name 200": Type.Object({ read: Type.Number() }),
  "POST /backtests/case 200": Type.Object({ case: text }),
  "POST /scripts/vet 200": Type.Object({
    faults: Type.Array(diagnostic),
    type: text,
    template: boolean,
    vars: variables,
    dbrps: Type.Array(Type.Object({ db: text, rp: text })),
    nodes: Type.Array(scriptNode),
  }),
  "POST /scripts/format 200": Type.Object({ script: text }),
  "GET /scripts/words 200": Type.Object({
    nodes: Type.Array(Type.Object({ ...word, properties: Type.Array(Type.Object(word)) })),
    udfs: Type.Array(Type.Object(word)),
    functions: Type.Array(Type.Object({ ...word, example: text })),
  }),
  "GET /alerts/handlers 200": Type.Object({
    handlers: Type.Array(Type.Object({ ...handler.properties, topic: text })),
  }),
  "POST /definitions/check 200": list(
    "problems",
    Type.Object({ kind: text, id: text, error: text }),
  ),
  "GET /oncall 200": list(
    "rotas",
    Type.Object({
      ...rota.properties,
      now: shift,
      next: Type.Union([Type.Null(), shift]),
      turns: Type.Array(shift),
      swaps: Type.Array(swap),
    }),
    { from: time, until: time, problems: Type.Array(coverageProblem) },
  ),
  "GET /oncall/report 200": nightReport,
  "POST /oncall/swaps 200": swap,
  "POST /oncall/swaps/:id/accept 200": swap,
  "GET /people 200": list("people", person),
  "GET /people/:id 200": person,
  "PUT /people/:id 200": person,
  "GET /rotas 200": list("rotas", rota),
  "GET /rotas/:id 200": rota,
  "PUT /rotas/:id 200": rota,
  "GET /rotas/:id/calendar 200": calendarAddress,
  "POST /rotas/:id/calendar 200": calendarAddress,
  "POST /rotas/:id/rehearse 200": list("sent", testNotification),
  "POST /rotas/preview 200": list("turns", shift),
  "GET /measurements 200": list(
    "measurements",
    Type.Object({
      db: text,
      rp: text,
      measurement: text,
      points: integer,
      fields: Type.Record(text, text),
      tags: Type.Array(text),
      "tag-values": Type.Record(text, integer),
    }),
  ),
  "GET /cluster 200": cluster,
  "GET /cluster/doctor 200": doctorReport,
  "GET /cluster/owners/* 200": list("members", owner, { topic: text }),
  "POST /cluster/tokens 200": Type.Object({ token: text, valid: duration }),
  "GET /storage/stores 200": list("storage", Type.Object({ link, name: text }), { link }),
  "GET /udfs 200": list("udfs", udf),
  "GET /api/v1/rules 200": Type.Object({ status: text, data: list("groups", ruleGroup) }),
  "GET /api/v1/alerts 200": Type.Object({ status: text, data: list("alerts", promAlert) }),
  "GET /api/v1/status/buildinfo 200": Type.Object({
    status: text,
    data: Type.Object({ version: text, revision: text }),
  }),
  "GET /prometheus/metrics 200": list(
    "databases",
    Type.Object({ name: text, metrics: Type.Array(text), error: text }),
  ),
  "GET /prometheus/labels 200": Type.Object({ labels: Type.Array(text) }),
  "GET /alerts/silences 200": list("silences", silence, { link }),
  "POST /alerts/silences 200": silence,
  "GET /alerts/silences/:id 200": silence,
  "GET /silences/plans 200": list("plans", silencePlan),
  "GET /silences/plans/:id 200": silencePlan,
  "PUT /silences/plans/:id 200": silencePlan,
  "GET /alerts/history 200": list("events", historyEvent, { next: text }),
  "GET /alerts/history/summary 200": Type.Object({
    since: time,
    until: time,
    step: duration,
    alerts: integer,
    recoveries: integer,
    meanTimeToRecovery: text,
    counts: Type.Array(Type.Object({ time, INFO: integer, WARNING: integer, CRITICAL: integer })),
    events: Type.Array(Type.Object({ topic: text, id: text, message: text, ...noise })),
    tasks: Type.Array(Type.Object(noise)),
  }),
  "GET /alerts/marks 200": list("marks", mark),
  "POST /alerts/marks 200": mark,
  "GET /alerts/topics 200": list("topics", topic, { link }),
  "GET /alerts/topics/* 200": topic,
  "GET /alerts/topics/:topic/events 200": list("events", event, { link, topic: text }),
  "GET /alerts/topics/:topic/events/* 200": event,
  "GET /alerts/topics/:topic/events/:event/trace 200": list("evaluations", trace, {
    link,
    topic: text,
    id: text,
  }),
  "GET /alerts/topics/:topic/handlers 200": list("handlers", handler, { link, topic: text }),
  "GET /alerts/topics/:topic/handlers/* 200": handler,
  "POST /alerts/topics/* 200": handler,
  "PUT /alerts/topics/:topic/handlers/* 200": handler,
  "PATCH /alerts/topics/:topic/handlers/* 200": handler,
  "GET /config 200": Type.Object({ link, sections: Type.Record(text, configSection) }),
  "POST /config/* 200": list("failed", Type.Object({ member: text, error: text })),
  "GET /config/* 200": Type.Union([configSection, configElement]),
  "GET /recordings 200": list(
    "recordings",
    Type.Partial(Type.Object({ ...recording.properties, started: text, task: text })),
  ),
  "GET /recordings/* 200": recording,
  "GET /recordings/* 202": recording,
  "POST /recordings/stream 201": recording,
  "POST /recordings/batch 201": recording,
  "POST /recordings/query 201": recording,
  "GET /replays 200": list(
    "replays",
    Type.Partial(Type.Object({ ...replay.properties, started: text })),
  ),
  "GET /replays/* 200": replay,
  "GET /replays/* 202": replay,
  "POST /replays 201": replay,
  "POST /replays/batch 201": replay,
  "POST /replays/query 201": replay,
  "GET /service-tests 200": list("services", service, { link }),
  "GET /service-tests/* 200": service,
  "POST /service-tests/* 200": Type.Object({ success: boolean, message: text }),
  "GET /sessions 200": session,
  "POST /sessions 200": session,
  "GET /cluster/tasks 200": list(
    "members",
    Type.Object({
      id: text,
      "api-address": text,
      answered: boolean,
      tasks: Type.Array(
        Type.Object({
          id: text,
          cluster: boolean,
          status: text,
          executing: boolean,
          error: text,
          points: integer,
          alerts: integer,
          errors: integer,
          partitioned: Type.Optional(boolean),
        }),
      ),
    }),
  ),
  "GET /task-errors/* 200": list(
    "nodes",
    Type.Object({ node: text, errors: integer, message: text }),
    { id: text, empty: Type.Optional(text) },
  ),
  "GET /tasks 200": list("tasks", Type.Partial(task), {
    counts: Type.Optional(Type.Object({ tasks: integer, enabled: integer, failed: integer })),
  }),
  "GET /tasks/* 200": Type.Union([task, series]),
  "POST /tasks 200": task,
  "PATCH /tasks/* 200": task,
  "GET /templates 200": list("templates", Type.Partial(template)),
  "GET /templates/* 200": template,
  "POST /templates 200": template,
  "PATCH /templates/* 200": template,
  "GET /users 200": list("users", Type.Partial(user)),
  "GET /users/* 200": user,
  "POST /users 200": user,
  "PATCH /users/* 200": user,
};
