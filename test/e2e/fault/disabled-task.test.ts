/** A script's own handler could not send, the task is disabled, and the daemon dies: the alert is sent once the task runs again. */

import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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
  const write = async (lines: readonly string[]): Promise<void> => {
    const response = await fetch(`${member.url}/kapacitor/v1/write?db=telegraf&rp=autogen`, {
      method: "POST",
      body: lines.join("\n"),
    });
    expect(response.status).toBe(204);
  };
  await write(
    ["web1", "web2", "web3"].map((host) => `disk,host=${host} used=95 1700000000000000000`),
  );
  await until("the handler tries", () => webhook.requests > 0);
  kapacitor("disable", "disk");
  await member.kill("SIGKILL");
  webhook.hangs = undefined;
  await member.start();
  kapacitor("alert", "end", "disks", "web2");
  expect(webhook.received).toEqual([]);
  kapacitor("enable", "disk");
  await until("the others are sent", () => webhook.received.length >= 3 || webhook.received);
  // The events of an alert are sent in order, so a duplicate would arrive before these.
  const later = ["web1 used=5", "web2 used=95", "web3 used=5"];
  await write(later.map((line) => `disk,host=${line} ${Date.now() + 1_000}000000`));
  const sent = (host: string) =>
    webhook.received.filter(({ id }) => id === host).map(({ level }) => level);
  const last = () => ["web1", "web2", "web3"].map((host) => sent(host).at(-1)).join();
  await until("the later events are sent", () => last() === "OK,CRITICAL,OK" || last());
  expect(["web1", "web2", "web3"].map(sent)).toEqual([
    ["CRITICAL", "OK"],
    // The request that hung may have reached the receiver, so the recovery is sent.
    ["OK", "CRITICAL"],
    ["CRITICAL", "OK"],
  ]);
});
