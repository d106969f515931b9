/** Enables and tests a notification service on all members from the web UI. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser } from "playwright-core";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { getJson, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { cli } from "../../../scripts/lab/lab.ts";

const missing = browserMissing();
const SECRET = "/services/T0/very-secret";

let cluster: TestCluster;
let browser: Browser;
let receiver: ReturnType<typeof Bun.serve>;
const received: string[] = [];

interface Slack {
  readonly elements: readonly { readonly options: Readonly<Record<string, unknown>> }[];
}

const slackOn = async (place: number) => {
  const { elements } = (await getJson(cluster.at(place).process, "config/slack")) as Slack;
  return elements[0]?.options;
};

describe.skipIf(missing !== undefined)(`services ${missing ?? ""}`, () => {
  beforeAll(async () => {
    receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        const { pathname } = new URL(request.url);
        if (pathname !== SECRET) return new Response("no_team", { status: 404 });
        received.push(await request.text());
        return new Response("ok");
      },
    });
    [cluster, browser] = await Promise.all([
      TestCluster.open({ cluster: "share-by-default = false" }),
      openBrowser(),
    ]);
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), cluster?.close(), receiver?.stop(true)]);
  });

  test("the form reports a failed test, and saves the settings on all reachable members", async () => {
    const { url } = cluster.at(0).process;
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#handlers?topic=disk`);
    await page.getByRole("combobox", { name: "Kind" }).selectOption("slack");
    await page.getByRole("button", { name: "Configure service" }).click();
    const address = page.getByRole("dialog").getByLabel("url");
    await address.fill(`http://127.0.0.1:${receiver.port}/wrong`);
    await page.getByRole("button", { name: "Save and test" }).click();
    await page.getByText("Saved on all members.").waitFor();
    await page.getByText("Test of slack failed:").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    const gone = cluster.at(2).process;
    await gone.kill("SIGKILL");
    await address.fill(`http://127.0.0.1:${receiver.port}${SECRET}`);
    await page.getByRole("button", { name: "Save and test" }).click();
    await page.getByText("Test notification sent.").waitFor();
    const missed = new URL(gone.url).host;
    await page.getByText(`Not saved on ${missed}:`).waitFor();
    expect(received.length).toBe(1);
    expect((await slackOn(1))?.["enabled"]).toBe(true);
    // The form shows that the secret is set, but not its value.
    await page.goto(`${url}/#handlers?service=slack`);
    await page.reload();
    await page.getByLabel("url").waitFor();
    expect(await page.getByLabel("url").inputValue()).toBe("");
    expect(await page.getByLabel("url").getAttribute("placeholder")).toBe("configured");
    expect(await page.content()).not.toContain("very-secret");
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the CLI command fails if a member is unreachable", () => {
    const at = ["kapacitor", "-url", cluster.at(0).process.url, "config"];
    const { code, stderr } = cli(...at, "set", "-everywhere", "slack", "channel=#ops");
    expect(code).toBe(3);
    expect(stderr).toContain("the change failed on some members:");
    expect(stderr).toContain(new URL(cluster.at(2).process.url).host);
  });
});
