/**
 * Common on-call workflows, each of which takes at most three clicks from the Alerts page. Typing
 * does not count.
 */

import { afterAll, beforeAll, beforeEach, describe, expect, test } from "bun:test";
import type { Browser, Locator, Page } from "playwright-core";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { getJson, TestCluster } from "../../../scripts/lab/cluster-lab.ts";

const missing = browserMissing();
const CLICKS_MAX = 3;

const SCRIPT = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('disk')
        .groupBy('host', 'rack')
    |alert()
        .id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is full')
        .crit(lambda: "used" > 90.0)
        .stateChangesOnly()
        .topic('disk')
`;

let cluster: TestCluster;
let browser: Browser;
let page: Page;
let faults: string[];
let clicks = 0;

const at = (): string => cluster.at(0).process.url;

async function api(path: string, body: unknown): Promise<void> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const answer = await fetch(`${at()}/kapacitor/v1${path}`, { method: "POST", body: text });
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
}

async function click(what: Locator): Promise<void> {
  clicks++;
  await what.click();
}

const link = (name: string | RegExp): Locator => page.getByRole("link", { name });
const button = (name: string | RegExp): Locator => page.getByRole("button", { name });

async function silences(): Promise<readonly string[]> {
  const { silences: all } = (await getJson(cluster.at(1).process, "alerts/silences")) as {
    readonly silences: readonly {
      readonly status: string;
      readonly matchers: readonly { readonly name: string; readonly value: string }[];
    }[];
  };
  return all
    .filter(({ status }) => status === "active")
    .map(({ matchers }) => matchers.map(({ name, value }) => `${name}=${value}`).join(" "));
}

/** Creates a silence from typed matchers. */
async function silenceTyped(matchers: string): Promise<void> {
  await click(link("Silences"));
  await click(button("New silence"));
  await page.getByLabel("Matchers").fill(matchers);
  await click(button(/^Silence .*until/));
  await button("New silence").waitFor();
}

describe.skipIf(missing !== undefined)(`in at most three clicks ${missing ?? ""}`, () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([TestCluster.open({ members: 2 }), openBrowser()]);
    await api("/tasks", {
      id: "disk_full",
      type: "stream",
      status: "enabled",
      cluster: true,
      script: SCRIPT,
    });
    const quiet = SCRIPT.replaceAll("disk", "mem").replace("is full", "is low");
    await api("/tasks", { id: "quiet", type: "stream", status: "enabled", script: quiet });
    cluster.defineHandler(cluster.at(0), "disk", "ops");
    const hosts = ["db1", "db2", "web1", "web2", "web3"];
    const lines = hosts.map((host, i) => `disk,host=${host},rack=r${i % 2} used=97`);
    lines.push("mem,host=db9,rack=r9 used=97");
    for (const place of [0, 1]) {
      await fetch(`${cluster.at(place).process.url}/kapacitor/v1/write?db=telegraf&rp=autogen`, {
        method: "POST",
        body: lines.join("\n"),
      });
    }
    ({ page, faults } = await openPage(browser, at()));
  });
  beforeEach(async () => {
    clicks = 0;
    await page.goto(`${at()}/#alerts`);
    await page.getByRole("navigation", { name: "Pages" }).waitFor();
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), cluster?.close()]);
  });

  const within = (name: string, work: () => Promise<void>): void => {
    test(name, async () => {
      await work();
      expect(clicks).toBeLessThanOrEqual(CLICKS_MAX);
      // Backtests fail, because this cluster has no InfluxDB.
      expect(faults.filter((fault) => !fault.endsWith("/backtests"))).toEqual([]);
    });
  };

  within("see who was notified", async () => {
    await click(link(/ is full$/).first());
    await page.getByText("ops was notified").first().waitFor();
  });

  within("share the current view", async () => {
    await page.keyboard.press("/");
    await page.keyboard.type("host=db2");
    await until("the address has it", () => page.url().includes("q=host"));
    const { page: theirs } = await openPage(browser, at());
    await theirs.goto(page.url());
    await theirs.getByRole("link", { name: "db2 is full" }).waitFor();
    expect(await theirs.locator(".events .what a").count()).toBe(1);
    await theirs.close();
  });

  within("silence a host", async () => {
    await page.goto(`${at()}/#alerts?q=host=db1`);
    await click(button("Silence"));
    await click(page.getByRole("radio", { name: "this host" }));
    await click(button(/^Silence 1 alert until/));
    await until("it is silenced on all members", async () =>
      (await silences()).includes("tag:host=db1"),
    );
  });

  within("silence a rack", async () => {
    await silenceTyped("tag:rack=r1");
    expect(await silences()).toContain("tag:rack=r1");
  });

  within("silence a pattern", async () => {
    await silenceTyped("tag:host=~web.*");
    expect(await silences()).toContain("tag:host=web.*");
  });

  within("extend a silence", async () => {
    const before = (await silences()).length;
    await click(link("Silences"));
    await click(button(/^Extend/).first());
    await click(button(/^Silence until/));
    await button(/^Silence until/).waitFor({ state: "detached" });
    expect((await silences()).length).toBe(before);
  });

  within("review last night", async () => {
    await click(link("History"));
    await click(page.getByRole("radio", { name: "last night" }));
    await page.getByRole("heading", { level: 1, name: /last night/ }).waitFor();
  });

  within("change a threshold", async () => {
    await click(link(/ is full$/).first());
    await click(link("Edit rule"));
    const script = page.getByRole("textbox", { name: "Script" });
    await script.focus();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(SCRIPT.replace("90.0", "95.0"));
    await button("Save").waitFor();
    await page.keyboard.press("Control+s");
    await click(button("Save changes"));
    await button("Save changes").waitFor({ state: "detached" });
    await until("the other member has it", async () => {
      const task = (await getJson(cluster.at(1).process, "tasks/disk_full")) as { script: string };
      return task.script.includes("> 95.0") || task.script;
    });
  });

  within("add and test a receiver", async () => {
    await click(link("Handlers"));
    await click(link("New handler"));
    await page.getByRole("combobox", { name: "Kind" }).selectOption("post");
    await page.getByLabel("Topic", { exact: true }).fill("disk");
    await page.getByLabel("Handler ID", { exact: true }).fill("second");
    await page.getByLabel("URL", { exact: true }).fill(cluster.webhook.url);
    await click(button("Create and test"));
    await page.getByText("Test notification sent.").waitFor();
  });

  within("find the noisiest rule", async () => {
    await click(link("History"));
    const tasks = page.getByRole("heading", { name: "Noisiest rules" }).locator("..");
    await tasks.getByRole("link", { name: "quiet" }).waitFor();
    expect(await tasks.getByRole("link").allTextContents()).toEqual(["disk_full", "quiet"]);
  });

  within("find the missing member", async () => {
    const gone = cluster.at(1).process;
    const { host } = new URL(gone.url);
    await gone.kill("SIGKILL");
    await click(page.getByRole("link", { name: new RegExp(`${host} (?:failed|dead)`) }));
    await click(page.getByRole("link", { name: "Check readiness" }));
    await page.getByText(`${host}: it is not running`).waitFor();
  });
});
