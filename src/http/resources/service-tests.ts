/** `/service-tests`: tests the connection to another service. */

import type { ServiceTest as TestJson } from "#api/config.ts";
import { withKnownNames } from "#lib/case-insensitive.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { isRecord } from "#lib/is-record.ts";
import { badRequest, unknown } from "../errors.ts";
import { readGlob } from "../middleware/list-params.ts";
import { jsonLineResponse, link } from "../response.ts";
import { route } from "../route.ts";
import type { HttpServices, ServiceTest } from "../services.ts";

export const serviceTests = [
  route("GET /service-tests", (call, services) => {
    const tests = testsOf(services);
    const glob = readGlob(call.query.pattern, "bad pattern");
    return jsonLineResponse({
      link: { rel: "self", href: call.uri },
      services: tests.filter(({ name }) => glob(name)).map(testJson),
    });
  }),
  route("GET /service-tests/:name", (call, services) =>
    jsonLineResponse(testJson(testOf(call.params.name, services))),
  ),
  route(
    "POST /service-tests/:name",
    async (call, services) => {
      const test = testOf(call.params.name, services);
      const error = await test.run(withDefaults(test.options, call.body ?? {}));
      return jsonLineResponse({ success: error === undefined, message: error ?? "" });
    },
    {
      invalid: "failed to decode JSON body:",
      before: ({ params }, services) => testOf(params.name, services),
    },
  ),
];

function testsOf(services: HttpServices): readonly ServiceTest[] {
  return services.serviceTests.toSorted((a, b) => compareBytes(a.name, b.name));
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

function testOf(name: string, services: HttpServices): ServiceTest {
  if (name === "") throw badRequest("must provide service name");
  const test = testsOf(services).find((known) => known.name === name);
  if (test === undefined) throw unknown(`service "${name}" not found`);
  return test;
}

function testJson(test: ServiceTest): TestJson {
  return {
    link: link(`/service-tests/${test.name}`),
    name: test.name,
    options: test.options,
  };
}
