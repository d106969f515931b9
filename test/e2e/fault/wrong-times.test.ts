/** Hosts whose clocks are wrong, and a daemon alone: every alert and every end is sent, in the order in which they came. */

import { afterEach, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Member, mustRun, until, Webhook } from "../../../scripts/lab/lab.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const SCRIPT = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('disk')
        .groupBy('host')
    |alert()
        .id('disk')
        .message('{{ index .Tags "host" }} {{ index .Fields "used" }}')
        .crit(lambda: "used" > 90)
        .topic('disks')
`;

async function site(handler: Readonly<Record<string, unknown>>) {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-e2e-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  const webhook = new Webhook("127.0.0.1");
  undo.push(() => webhook.close());
  const member = await Member.create({ name: "wrong-times", host: "127.0.0.1", directory });
  undo.push(() => member.kill("SIGKILL"));
  const kapacitor = (...words: readonly string[]) =>
    mustRun("kapacitor", "-url", member.url, ...words);
  const [script, definition] = [join(directory, "disk.tick"), join(directory, "ops.json")];
  writeFileSync(script, SCRIPT);
  const options = { url: webhook.url };
  writeFileSync(
    definition,
    JSON.stringify({ id: "ops", topic: "disks", kind: "post", options, ...handler }),
  );
  kapacitor("define-topic-handler", definition);
  kapacitor("define", "disk", "-tick", script);
  kapacitor("enable", "disk");
  const write = async (...lines: readonly string[]): Promise<void> => {
    for (const line of lines) {
      const body = `${line}000000000`;
      const url = `${member.url}/kapacitor/v1/write?db=telegraf&rp=autogen`;
      expect((await fetch(url, { method: "POST", body })).status).toBe(204);
    }
  };
  return { kapacitor, member, webhook, write };
}

describe("a receiver that wants every event, and was away", () => {
  // Each recovery is the newest point of its own series, because an old one would be held.
  const POINTS = [
    "disk,host=a used=91 1700003600",
    "disk,host=b used=92 1700000010",
    "disk,host=b used=10 1700000020",
    "disk,host=b used=93 1700000005",
    "disk,host=b used=94 1700000005",
    "disk,host=b used=11 1700000025",
  ];
  const messages = ["a 91", "b 92", "b 10", "b 93", "b 94", "b 11"];

  test.each(["stays up", "is killed"])(
    "gets them in order, also when the daemon %s",
    async (how) => {
      const { member, webhook, write } = await site({ keep: "all" });
      webhook.status = 503;
      await write(...POINTS);
      if (how === "is killed") {
        await member.kill("SIGKILL");
        await member.start();
      }
      webhook.status = 200;
      await until(
        "all are sent",
        () => webhook.received.length >= POINTS.length || webhook.received,
      );
      expect(webhook.received.map(({ message }) => message)).toEqual(messages);
      expect(webhook.received.map(({ time }) => Date.parse(time) / 1000)).toEqual(
        POINTS.map((line) => Number(line.split(" ").at(-1))),
      );
      const url = `${member.url}/kapacitor/v1/alerts/topics/disks/events/disk`;
      expect(await (await fetch(url)).json()).toMatchObject({
        state: { message: "b 11", time: "2023-11-14T22:13:45Z" },
      });
    },
  );
});

describe("two hosts that share an event ID, and a handler for unacknowledged alerts", () => {
  const both = (used: number, second: number) =>
    ["a", "b"].map((host) => `disk,host=${host} used=${used} ${1_700_000_000 + second}`);
  const levels = ({ received }: Webhook) => received.map(({ level }) => level);

  test("it sends one end, also where the second host recovers while the first end is sent", async () => {
    const { webhook, write } = await site({ after: "0s" });
    webhook.delayMs = 300;
    await write(...both(95, 0));
    await until("the alert is sent", () => webhook.requests === 1);
    await write(...both(5, 10));
    await until("its recovery is being sent", () => webhook.requests === 2);
    await write(...both(95, 20));
    await until("the next alert is sent", () => levels(webhook).lastIndexOf("CRITICAL") > 0);
    expect(levels(webhook)).toEqual(["CRITICAL", "OK", "CRITICAL"]);
  });

  test("it sends the end of an alert that may have reached the receiver, though that answered 503", async () => {
    const { webhook, write } = await site({ after: "0s" });
    await write(...both(95, 0));
    await until("the alert is sent", () => webhook.received.length === 1);
    await write(...both(5, 10));
    await until("its end is sent", () => webhook.received.length === 2);
    webhook.status = 503;
    await write(...both(95, 20));
    await until("it is tried", () => webhook.requests === 3);
    await write(...both(5, 30));
    webhook.status = 200;
    await until("the end is sent", () => webhook.received.length === 3);
    expect(levels(webhook)).toEqual(["CRITICAL", "OK", "OK"]);
  });
});
