/**
 * Replays the requests of tools and SDKs that send to Opsgenie and PagerDuty. Below each status, a
 * transcript lists the alerts that are then firing. `{name}` is a property of an earlier response.
 */

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Member } from "#scripts/lab/lab.ts";
import { readRaw } from "./clients/raw.ts";

const directory = mkdtempSync(join(tmpdir(), "kapacitor-pagers-"));
const member = await Member.create({ name: "pagers", host: "127.0.0.1", directory });
afterAll(async () => {
  await member.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
});

async function firing() {
  const get = async (path) => (await fetch(member.url + path)).json();
  const { acks } = await get("/kapacitor/v1/alerts/acks");
  const lines = (await get("/api/v2/alerts")).map(
    ({ annotations, labels }) => `${labels.severity}: ${annotations.summary}`,
  );
  return [...lines.sort(), ...acks.map(() => "acknowledged")].join("\n");
}

for (const { cases, file } of readRaw(join(import.meta.dir, "clients/pagers"))) {
  test(`the requests in ${basename(file)} raise, change and resolve an alert`, async () => {
    const values = { key: basename(file) };
    const filled = (text) => text.replace(/\{(\w+)\}/g, (_, name) => values[name]);
    for (const { answer, answerHead, body, head, title } of cases) {
      const [first, ...lines] = head.map(filled);
      const [method, path] = first.split(" ");
      const headers = lines.map((line) => line.split(": "));
      const response = await fetch(member.url + path, {
        method,
        headers,
        body: filled(body) || undefined,
      });
      const json = await response.json();
      Object.assign(values, json, json.data);
      expect([`HTTP/1.1 ${response.status}`, await firing()], title).toEqual([
        ...answerHead,
        answer,
      ]);
    }
  });
}
