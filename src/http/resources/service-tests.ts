/** `/service-tests`: tests the connection to another service. */

import { withKnownNames } from "#lib/case-insensitive.ts";
import { errorMessage } from "#lib/errors.ts";
import { compareBytes, encodeJson } from "#lib/formats/json.ts";
import { compileGlob, type Glob } from "#lib/glob.ts";
import { isRecord } from "#lib/is-record.ts";
import { badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { link } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices, ServiceTest } from "../services.ts";

export const serviceTests = defineResource({
  name: "service-tests",
  doc: "Connection tests for all supported services, including disabled ones.",
  routes: [
    {
      method: "GET",
      path: "/service-tests",
      summary: "Lists services with the options of their tests, by name.",
      query: { pattern: "Glob pattern for names. Default: all." },
      responses: { 200: '{"link", "services": […]}', 400: "error" },
      handler: listTests,
    },
    {
      method: "GET",
      path: "/service-tests/*",
      summary: "Shows one service.",
      responses: { 200: "the service", 400: "error", 404: "error" },
      handler: getTest,
    },
    {
      method: "POST",
      path: "/service-tests/*",
      summary: "Runs a test. Omitted options use their defaults.",
      responses: { 200: '{"success", "message"}', 400: "error", 404: "error" },
      handler: runTest,
    },
  ],
});

/** Compact with a final line feed, unlike other resources. */
function jsonLineResponse(value: unknown): Response {
  return new Response(`${encodeJson(value)}\n`);
}

function testsOf(services: HttpServices): readonly ServiceTest[] {
  return services.serviceTests.toSorted((a, b) => compareBytes(a.name, b.name));
}

function listTests(call: RouteRequest, services: HttpServices): Response {
  const tests = testsOf(services);
  const glob = readGlob(call.query.get("pattern") ?? "");
  return jsonLineResponse({
    link: { rel: "self", href: call.uri },
    services: tests.filter(({ name }) => glob(name)).map(testJson),
  });
}

function readGlob(pattern: string): Glob {
  try {
    return compileGlob(pattern);
  } catch (error) {
    throw badRequest(`bad pattern: ${errorMessage(error)}`);
  }
}

function getTest(call: RouteRequest, services: HttpServices): Response {
  return jsonLineResponse(testJson(testOf(call, services)));
}

async function runTest(call: RouteRequest, services: HttpServices): Promise<Response> {
  const test = testOf(call, services);
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`failed to decode JSON body:${body.error}`);
  const error = await test.run(withDefaults(test.options, body.value ?? {}));
  return jsonLineResponse({ success: error === undefined, message: error ?? "" });
}

/** Merges the given options over the defaults. Null values and unknown properties are ignored. */
function withDefaults(options: ServiceTest["options"], given: unknown): ServiceTest["options"] {
  if (!isRecord(given)) {
    throw badRequest(`failed to decode JSON body:json: cannot unmarshal ${kindOf(given)}`);
  }
  const sent = new Map(Object.entries(withKnownNames({ ...given }, Object.keys(options))));
  const entries = Object.entries(options).map(([key, initial]) => {
    const value: unknown = sent.get(key) ?? initial;
    // Only lists are null by default.
    const wanted = initial === null ? "array" : kindOf(initial);
    if (value !== null && kindOf(value) !== wanted) {
      const what = `json: cannot unmarshal ${kindOf(value)} into Go struct field .${key}`;
      throw badRequest(`failed to decode JSON body:${what}`);
    }
    return [key, value] as const;
  });
  return Object.fromEntries(entries);
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return "array";
  return typeof value === "boolean" ? "bool" : typeof value;
}

function testOf(call: RouteRequest, services: HttpServices): ServiceTest {
  const name = call.params["*"] ?? "";
  if (name === "") throw badRequest("must provide service name");
  const test = testsOf(services).find((known) => known.name === name);
  if (test === undefined) throw unknown(`service "${name}" not found`);
  return test;
}

function testJson(test: ServiceTest): unknown {
  return {
    link: link(`/service-tests/${test.name}`),
    name: test.name,
    options: test.options,
  };
}
