/** A daemon alone is stopped, and its tasks and handlers are defined anew: receivers know in the end how things are. */

import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Member, mustRun, until, Webhook } from "../../../scripts/lab/lab.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const scriptWith = (more: string): string => `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('disk')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .crit(lambda: "used" > 90)
        .stateChangesOnly()
        .topic('disks')
        ${more}
`;

async function site(handler: Readonly<Record<string, unknown>>) {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-e2e-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  const webhook = new Webhook("127.0.0.1");
  undo.push(() => webhook.close());
  const member = await Member.create({ name: "restarts", host: "127.0.0.1", directory });
  undo.push(() => member.kill("SIGKILL"));
  const kapacitor = (...words: readonly string[]) =>
    mustRun("kapacitor", "-url", member.url, ...words);
  const file = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text);
    return path;
  };
  const options = { url: webhook.url };
  const spec = { id: "ops", topic: "disks", kind: "post", options, ...handler };
  const defineHandler = () =>
    kapacitor("define-topic-handler", file("ops.json", JSON.stringify(spec)));
  const defineTask = (more = "") => {
    kapacitor("define", "disk", "-tick", file("disk.tick", scriptWith(more)));
    kapacitor("enable", "disk");
  };
  let second = 1_700_000_000;
  const write = async (...levels: readonly (readonly [host: string, used: number])[]) => {
    for (const [host, used] of levels) {
      const body = `disk,host=${host} used=${used} ${++second}000000000`;
      const url = `${member.url}/kapacitor/v1/write?db=telegraf&rp=autogen`;
      expect((await fetch(url, { method: "POST", body })).status).toBe(204);
    }
  };
  return { defineHandler, defineTask, kapacitor, member, webhook, write };
}

interface Digest {
  readonly events: readonly { readonly id: string; readonly level: string }[];
}

test("an alert that came back in a group while the daemon was stopped gets its recovery later", async () => {
  const { defineHandler, defineTask, member, webhook, write } = await site({
    group: { wait: "1s", interval: "1s" },
  });
  defineHandler();
  defineTask();
  const levels = () =>
    webhook.received.flatMap(({ body }) => (body as Digest).events.map(({ level }) => level));
  await write(["web1", 95]);
  await until("the alert is sent", () => levels().length === 1);
  webhook.delayMs = 500;
  await write(["web1", 5], ["web1", 95]);
  await until("the next message is on its way", () => webhook.requests === 2);
  await member.kill("SIGTERM");
  await member.start();
  await write(["web1", 5]);
  await until("the end is sent", () => levels().at(-1) === "OK" || levels());
  expect(levels()).toEqual(["CRITICAL", "CRITICAL", "OK"]);
});

test.each(["", ".after(1s)"])(
  "the alerts of a task that is deleted and defined again continue at its handlers %s",
  async (more) => {
    const { defineTask, kapacitor, webhook, write } = await site({});
    const own = `.post('${webhook.url}')${more}`;
    defineTask(own);
    const told = () => webhook.received.map(({ id, level }) => `${id} ${level}`);
    await write(["web1", 95], ["web2", 95]);
    await until("the alerts are sent", () => told().length === 2);
    kapacitor("delete", "-yes", "tasks", "disk");
    defineTask(own);
    await write(["web1", 95], ["web2", 5]);
    await until("one is resolved", () => told().includes("web2 OK"));
    await write(["web1", 5]);
    await until("the other one is resolved", () => told().includes("web1 OK"));
    expect(told().slice(2)).toEqual(["web2 OK", "web1 OK"]);
  },
);
