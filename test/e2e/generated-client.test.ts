/** A client that openapi-typescript generates from the binary's OpenAPI document. */

import { expect, mock, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Member } from "../../scripts/lab/lab.ts";

// The generator needs the compiler API of TypeScript 5, which TypeScript 7 does not have.
mock.module("typescript", () => ({ default: require("typescript-5") }));
const { default: generate, astToString } = await import("openapi-typescript");

const ROOT = join(import.meta.dir, "../..");

const PROGRAM = `
import createClient from "openapi-fetch";
import type { paths } from "generated-api";

export async function run(baseUrl: string) {
  const api = createClient<paths>({ baseUrl });
  const script = \`stream|from().measurement('cpu')|alert().crit(lambda: "usage" > 90.0).topic('cpu')\`;
  const task = await api.POST("/kapacitor/v1/tasks", {
    body: { id: "cpu", status: "enabled", dbrps: [{ db: "db", rp: "rp" }], script },
  });
  const written = await api.POST("/kapacitor/v1/write", {
    params: { query: { db: "db", rp: "rp" } },
    body: "cpu usage=95.3",
    bodySerializer: (lines) => lines,
    headers: { "Content-Type": "text/plain" },
  });
  const events = await api.GET("/kapacitor/v1/alerts/topics/{topic}/events", {
    params: { path: { topic: "cpu" } },
  });
  const event = events.data?.events[0]?.id ?? "";
  const acked = await api.POST("/kapacitor/v1/alerts/acks", {
    body: { alerts: [{ topic: "cpu", event }], action: "ack", user: "eva" },
  });
  const silence = await api.POST("/kapacitor/v1/alerts/silences", {
    body: { matchers: [{ name: "topic", value: "cpu" }], duration: "1h", author: "eva" },
  });
  const missing = await api.GET("/kapacitor/v1/tasks/{id}", { params: { path: { id: "none" } } });
  // @ts-expect-error: the generated types know the fields of a task.
  task.data?.running;
  return {
    executing: task.data?.executing,
    written: written.response.status,
    acks: acked.data?.acks.map(({ user, level }) => [user, level]),
    silence: silence.data?.status,
    error: missing.error?.error,
  };
}
`;

test("a generated client defines a task, writes, acknowledges and silences", async () => {
  // Inside the repository, so that the program finds openapi-fetch.
  mkdirSync(join(ROOT, ".cache"), { recursive: true });
  const directory = mkdtempSync(join(ROOT, ".cache/generated-client-"));
  const member = await Member.create({ name: "api", host: "127.0.0.1", directory });
  try {
    const document = await (await fetch(`${member.url}/kapacitor/v1/openapi.json`)).json();
    writeFileSync(join(directory, "api.ts"), astToString(await generate(document)));
    writeFileSync(join(directory, "client.ts"), PROGRAM);
    const config = {
      extends: join(ROOT, "tsconfig.json"),
      compilerOptions: { types: [], paths: { "generated-api": ["./api.ts"] } },
      include: ["*.ts"],
    };
    writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(config));
    const checked = Bun.spawnSync([join(ROOT, "node_modules/.bin/tsc"), "-p", directory]);
    expect([checked.stdout.toString(), checked.exitCode]).toEqual(["", 0]);

    const { run } = await import(join(directory, "client.ts"));
    expect(await run(member.url)).toEqual({
      executing: true,
      written: 204,
      acks: [["eva", "CRITICAL"]],
      silence: "active",
      error: "no task exists",
    });
  } finally {
    await member.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  }
});
