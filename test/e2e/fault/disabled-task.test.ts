/** A script's own handler could not send, the task is disabled, and the daemon dies: the alert is sent once the task runs again. */

import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { quietPeriod } from "#test/support/until.ts";
import { Member, mustRun, until, Webhook } from "../../../scripts/lab/lab.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const scriptFor = (url: string): string => `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('disk')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .crit(lambda: "used" > 90)
        .stateChangesOnly()
        .topic('disks')
        .post('${url}')
`;

test("a disabled task sends what it had to once it runs again, but for alerts that somebody has ended", async () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-e2e-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  const webhook = new Webhook("127.0.0.1");
  undo.push(() => webhook.close());
  const member = await Member.create({ name: "disabled", host: "127.0.0.1", directory });
  undo.push(() => member.kill("SIGKILL"));
  const kapacitor = (...words: readonly string[]) =>
    mustRun("kapacitor", "-url", member.url, ...words);
  const script = join(directory, "disk.tick");
  writeFileSync(script, scriptFor(webhook.url));
  kapacitor("define", "disk", "-tick", script);
  kapacitor("enable", "disk");

  webhook.hangs = () => true;
  const lines = ["web1", "web2", "web3"].map(
    (host) => `disk,host=${host} used=95 1700000000000000000`,
  );
  const answer = await fetch(`${member.url}/kapacitor/v1/write?db=telegraf&rp=autogen`, {
    method: "POST",
    body: lines.join("\n"),
  });
  expect(answer.status).toBe(204);
  await until("the handler tries", () => webhook.requests > 0);
  kapacitor("disable", "disk");
  await member.kill("SIGKILL");
  webhook.hangs = undefined;
  await member.start();
  kapacitor("alert", "end", "disks", "web2");
  expect(webhook.received).toEqual([]);
  kapacitor("enable", "disk");
  await until("the others are sent", () => webhook.received.length >= 3 || webhook.received);
  await quietPeriod(500);
  expect(webhook.received.map(({ id, level }) => `${id} ${level}`).sort()).toEqual([
    "web1 CRITICAL",
    // The request that hung may have reached the receiver.
    "web2 OK",
    "web3 CRITICAL",
  ]);
});
