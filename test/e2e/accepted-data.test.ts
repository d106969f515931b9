/** Whatever the server accepts is the same after a kill, and what it cannot store is refused. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "#test/support/fc.ts";
import { until } from "#test/support/until.ts";
import { type LoneDaemon, startLone } from "../../scripts/lab/lone-daemon.ts";

const directory = mkdtempSync(join(tmpdir(), "accepted-"));
const pages = [];
const receiver = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    pages.push(await request.json());
    return new Response();
  },
});
let daemon: LoneDaemon;

async function send(method, path, body) {
  const init = { method, body: body && JSON.stringify(body) };
  const response = await fetch(`${daemon.url}/kapacitor/v1/${path}`, init);
  const text = await response.text();
  // As upstream does, the server refuses an invalid handler with status 500.
  if (!text.includes("invalid match expression"))
    expect(response.status, `${path}: ${text.slice(0, 300)}`).toBeLessThan(500);
  return { status: response.status, ok: response.ok, json: () => JSON.parse(text) };
}
const get = async (path) => (await send("GET", path)).json();

beforeAll(async () => {
  daemon = await startLone({ directory });
  const options = { url: receiver.url.href };
  await send("POST", "alerts/topics/prometheus/handlers", { id: "pager", kind: "post", options });
  await send("PUT", "people/anna", { zone: "UTC", ways: [{ kind: "post", options }] });
  await send("PUT", "rotas/ops", { zone: "UTC", people: ["anna"], turn: "weekly" });
});
afterAll(async () => {
  await daemon?.close();
  await receiver.stop(true);
  rmSync(directory, { recursive: true });
});

const PARTS = ["a", "é", "😀", "\ud83d", "\ude00", "\uffff", "\ufeff", "\0", "\n", "\t", '"', "\\"];
const unit = fc.constantFrom(...PARTS, "at Shop.pay(Shop.java) ".repeat(800));
const text = fc.string({ unit, minLength: 1, maxLength: 3 });

/** Each sends a text in a request, whose response says whether it was accepted. */
const REQUESTS = {
  alert: (id, one) =>
    send("POST", "alerts/webhook", { name: id, summary: one, labels: { trace: one } }),
  silence: (_, one) =>
    send("POST", "alerts/silences", {
      matchers: [{ name: "tag:host", value: one }],
      duration: "1h",
      author: one,
      comment: one,
    }),
  async note(id, one) {
    const { events } = await get("alerts/topics/prometheus/events");
    const alert = events.find((event) => event.id.includes(id));
    return send("POST", "alerts/incident/notes", { topic: "prometheus", id: alert?.id, text: one });
  },
  task: (id, one) =>
    send("POST", "tasks", {
      id,
      dbrps: [{ db: one, rp: "r" }],
      script: `stream|from()|alert().crit(lambda: TRUE).id('''x${one}x''')`,
    }),
  handler: (id, one) =>
    send("POST", "alerts/topics/unused/handlers", {
      id,
      kind: "publish",
      options: { topics: ["other"] },
      match: `"host" == '''x${one}x'''`,
    }),
  swap: (_, one) =>
    send("POST", "oncall/swaps", { rota: "ops", who: "anna", duration: "1h", user: one }),
};

async function storedData() {
  const { events } = await get("alerts/topics/prometheus/events");
  const { tasks } = await get("tasks?limit=1000&script-format=raw&fields=script&fields=dbrps");
  const byId = (rows) => Object.fromEntries(rows.map((row) => [row.id, row]));
  return {
    alerts: byId(events),
    tasks,
    silences: byId((await get("alerts/silences")).silences),
    notes: (await get("alerts/marks")).marks,
    handlers: await get("alerts/topics/unused/handlers"),
    swaps: (await get("oncall")).rotas.map(({ swaps }) => swaps),
  };
}

test("any accepted alert, silence, note or definition is the same after a restart", async () => {
  const accepted = new Set();
  let count = 0;
  const property = fc.asyncProperty(
    fc.array(text, { minLength: 6, maxLength: 6 }),
    async (texts) => {
      for (const one of texts) {
        const id = `n${++count}n`;
        for (const [kind, request] of Object.entries(REQUESTS))
          if ((await request(id, one)).ok) accepted.add(kind);
      }
      const before = await storedData();
      await daemon.restart();
      expect(await storedData()).toEqual(before);
    },
  );
  await fc.assert(property, { numRuns: 6, endOnFailure: true });
  expect([...accepted].sort()).toEqual(Object.keys(REQUESTS).sort());
  const { events } = await get("alerts/topics/prometheus/events");
  await until(
    "every alert was sent",
    () => new Set(pages.map(({ id }) => id)).size === events.length,
  );
});

test("an oversized cluster task or swap is refused with status 400", async () => {
  const script = `stream|from()|alert().id('${"x".repeat(4 * 1024 * 1024)}')`;
  const task = { id: "huge", dbrps: [{ db: "d", rp: "r" }], script, cluster: true };
  const responses = [
    await send("POST", "tasks", task),
    await REQUESTS.swap("", "x".repeat(200_000)),
  ];
  expect(responses.map(({ status }) => status)).toEqual([400, 400]);
});
