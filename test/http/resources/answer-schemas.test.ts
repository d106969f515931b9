/**
 * The response schemas match the routes: every key and type of every response in the transcripts.
 */

import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { OwnerReport, TopicReads } from "#alert/ports.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { DoctorReport } from "#health/doctor/report.ts";
import { errorSchema, RESPONSE_SCHEMAS } from "#http/answer-schemas.ts";
import { createApp } from "#http/app.ts";
import { resources } from "#http/resources/registry.ts";
import type { Route } from "#http/route.ts";
import type { HttpServices } from "#http/services.ts";
import type { TaskRun } from "#tasks/cluster/task-runs.ts";
import { fakeServices } from "../support/fake-services.ts";
import { readTranscripts } from "../support/transcripts.ts";

const ROOT = /^\/kapacitor\/v1(preview)?(?=\/)/;
const routes: readonly Route[] = resources.flatMap((resource) => resource.routes);

/** Literal segments take precedence over parameters, and parameters over subtrees. */
const rank = ({ path }: Route): string =>
  path
    .replace(/[^/:*][^/]*/g, "0")
    .replace(/:0?\w*/g, "1")
    .replace("*", "2");

function routeOf(method: string, target: string): Route | undefined {
  const path = (target.split("?")[0] ?? "").replace(ROOT, "");
  const matches = (route: Route): boolean => {
    const parts = route.path.split("/").map((part) => {
      if (part === "*") return ".*";
      return part.startsWith(":") ? "[^/]+" : part.replaceAll(".", "\\.");
    });
    return route.method === method && new RegExp(`^${parts.join("/")}$`).test(path);
  };
  return routes.filter(matches).sort((a, b) => (rank(a) < rank(b) ? -1 : 1))[0];
}

const pinned = ["transcripts", "config", "recordings"]
  .flatMap((folder) => readTranscripts(join(import.meta.dir, "..", folder)))
  .flatMap(({ cases }) => cases)
  .flatMap(({ method, path, status, answer }) => {
    const route = routeOf(method, path);
    const json = parsed(answer);
    if (route === undefined || json === undefined) return [];
    return [{ name: `${method} ${route.path} ${status}`, path: route.path, status, json }];
  });

/** Undefined for plain texts. */
function parsed(answer: string): unknown {
  try {
    // A line feed at the end is written as such.
    return JSON.parse(answer.replace(/\\n$/, ""));
  } catch {
    return undefined;
  }
}

/**
 * Responses without a transcript, because they need other members, vary between runs or are very
 * long.
 */
const MADE: Readonly<Record<string, string>> = {
  "GET /alerts/kinds 200": "/alerts/kinds",
  "GET /backtests/:name 200": "/backtests/mine",
  "GET /cluster/doctor 200": "/cluster/doctor",
  "GET /cluster/owners/* 200": "/cluster/owners/cpu",
  "GET /cluster/tasks 200": "/cluster/tasks?task=a",
  "POST /cluster/tokens 200": "/cluster/tokens",
};

const [A, B] = ["a", "b"] as [MemberId, MemberId];
const between = { from: A, to: B };
const report: DoctorReport = {
  clusterId: "c",
  localId: A,
  members: [{ id: B, apiAddress: "b:9092", status: "alive", answered: true, version: "1" }],
  checks: [{ ...between, check: "rpc", address: "b:9091", ms: 0.5, fault: "refused", detail: "" }],
  clocks: [{ ...between, offsetMs: -1.5, errorMs: 1 }],
  problems: [{ ...between, check: "rpc", problem: "refused", advice: "open it" }],
};
const well = { status: "alive", home: true, acting: true };
const owners: readonly OwnerReport[] = [
  { id: "a", apiAddress: "a:9092", ...well, duties: { handlers: 1, pending: 2, sending: 0 } },
  { id: "b", apiAddress: "b:9092", ...well },
];

const run: TaskRun = {
  id: "a",
  isShared: true,
  status: "enabled",
  isExecuting: true,
  error: "",
  points: 3,
  alerts: 2,
  errors: 1,
  nodes: [],
};
const clusterTasks: HttpServices["clusterTasks"] = {
  members: () => [],
  showOf: async () => undefined,
  endpointOf: async () => undefined,
  isDivided: () => true,
  runsEverywhere: async () => [{ member: { id: A, address: "a:9092" }, runs: [run] }],
};

test.each(Object.entries(MADE))("%s matches its schema", async (name, path) => {
  const services = fakeServices();
  const app = createApp({
    ...services,
    clusterTasks,
    doctor: { examine: async () => report },
    topicReads: { ...(services.topicReads as TopicReads), owners: async () => owners },
    joinTokens: { revokeIssuedTo: () => {}, issue: () => ({ token: "t", validMs: 600_000 }) },
    backtests: { run: async () => new Uint8Array(), progressOf: () => 0.5 },
  });
  const method = name.split(" ")[0] ?? "";
  const url = `http://localhost/kapacitor/v1${path}`;
  const answer: unknown = await (await app.handle(new Request(url, { method }))).json();
  const schema = RESPONSE_SCHEMAS[name] ?? Type.Never();
  expect([...Value.Errors(schema, answer)].map(({ path, message }) => [path, message])).toEqual([]);
  expect(Value.Clean(schema, structuredClone(answer))).toEqual(answer);
});

describe("every transcript response matches its schema", () => {
  test.each(Object.entries(RESPONSE_SCHEMAS).filter(([name]) => !(name in MADE)))(
    "%s",
    (name, schema) => {
      const answers = pinned.filter((one) => one.name === name).map(({ json }) => json);
      expect(answers.length).toBeGreaterThan(0);
      for (const answer of answers) {
        expect(
          [...Value.Errors(schema, answer)].map(({ path, message }) => [path, message]),
        ).toEqual([]);
      }
    },
  );

  test("errors", () => {
    const errors = pinned.filter(({ status }) => status >= 400);
    expect(errors.length).toBeGreaterThan(50);
    expect(errors.filter(({ path, json }) => !Value.Check(errorSchema(path), json))).toEqual([]);
  });
});

/** Lists whose keys are names (routes, counters, functions of the program), and lines of the log. */
const OPEN = /^GET \/(:routes|debug\/|openapi|logs)/;

test("every JSON response in a transcript has a schema with all its keys", () => {
  const found = pinned.filter(({ name, status }) => status < 300 && !OPEN.test(name));
  const missing = found
    .filter(({ name }) => RESPONSE_SCHEMAS[name] === undefined)
    .map(({ name }) => name);
  expect(missing).toEqual([]);
  for (const { name, json } of found) {
    const schema = RESPONSE_SCHEMAS[name];
    if (schema !== undefined)
      expect([name, Value.Clean(schema, structuredClone(json))]).toEqual([name, json]);
  }
});

test("every schema belongs to a route and one of its documented statuses", () => {
  const named = new Set(
    routes.flatMap(({ method, path, responses: answers }) =>
      Object.keys(answers).map((status) => `${method} ${path} ${status}`),
    ),
  );
  expect(Object.keys(RESPONSE_SCHEMAS).filter((name) => !named.has(name))).toEqual([]);
});
