/**
 * The other end-to-end tests run on the executable in `dist/`, which the tiers compile ahead of time.
 * The demo and the packages for other architectures use the JIT, so these tests run on both builds.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "#scripts/build.ts";
import { BINARY, Member, mustRun, until, Webhook, write } from "#scripts/lab/lab.ts";

const directory = mkdtempSync(join(tmpdir(), "kapacitor-builds-"));
const quick = join(directory, "kapacitor");

beforeAll(() => build({ outfile: quick, isQuick: true }));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe.each([
  ["compiled", BINARY],
  ["quick", quick],
])("the %s build", (name, binary) => {
  test("passes every golden case", async () => {
    const cases = [...new Bun.Glob("test/golden/**/*.case").scanSync()].length;
    expect(await Bun.$`${binary} test test/golden`.text()).toContain(`${cases} passed`);
  });

  test("serves the web UI, and sends an alert and its recovery across a crash", async () => {
    const webhook = new Webhook("127.0.0.1");
    const member = await Member.create({
      name,
      host: "127.0.0.1",
      directory: join(directory, name),
      launch: ["sh", "-c", 'shift; exec "$0" "$@"', binary],
    });
    try {
      const page = await fetch(member.url, { headers: { accept: "text/html" } });
      expect(await page.text()).toContain("<script");
      const script = join(directory, `${name}.tick`);
      writeFileSync(
        script,
        `dbrp "telegraf"."autogen"
stream|from().measurement('cpu')|alert().crit(lambda: "v" > 90).stateChangesOnly().post('${webhook.url}')`,
      );
      mustRun("kapacitor", "-url", member.url, "define", "cpu", "-tick", script);
      mustRun("kapacitor", "-url", member.url, "enable", "cpu");
      const levels = () => [...new Set(webhook.received.map(({ level }) => level))];
      await write(member.url, "cpu v=95");
      await until("the alert", () => levels().length === 1);
      await member.kill("SIGKILL");
      await member.start();
      await write(member.url, "cpu v=5");
      await until("the recovery", () => levels().length === 2);
      expect(levels()).toEqual(["CRITICAL", "OK"]);
    } finally {
      await member.kill("SIGKILL");
      webhook.close();
    }
  });
});
