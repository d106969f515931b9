/** The forms that page a rota send one message per incident and contact method, in Chromium. */

import { describe, expect, test } from "bun:test";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { api, apply, daemonWith } from "#test/e2e/chat/chat-lab.ts";
import { until } from "#test/support/until.ts";

const HOSTS = Array.from({ length: 75 }, (_, i) => `db${i}`);
const SCRIPT = `dbrp "db"."rp"
stream|from().measurement('disk').groupBy('host')
  |alert().crit(lambda: "v" > 90).stateChangesOnly().topic('disk')`;

async function addHandler(page, url) {
  await page.goto(`${url}/#handlers`);
  await page.getByText("New handler").first().click();
  await page.getByRole("combobox", { name: "Kind" }).selectOption("oncall");
  await page.getByLabel("Topic", { exact: true }).fill("disk");
  await page.locator("#option-rota").fill("ops");
  await page.getByRole("button", { name: "Create handler" }).click();
  await page.getByRole("button", { name: "Send test" }).first().waitFor();
}

async function addReceiver(page, url) {
  const press = (name) => page.getByRole("button", { name, exact: true }).click();
  await page.goto(`${url}/#rota?id=ops`);
  await page.getByRole("link", { name: "Add a receiver" }).click();
  await page.getByLabel("Name", { exact: true }).fill("pager");
  await press("Save");
  await press("Edit Default route");
  await page.getByLabel("Group wait", { exact: true }).fill("2s");
  await press("Save");
  await page.getByText("Wait 2 s").first().waitFor();
}

describe.skipIf(browserMissing() !== undefined)("paging a rota from the web UI", () => {
  test.each([
    ["handler", addHandler],
    ["receiver", addReceiver],
  ])("a new %s sends an outage of 75 hosts once to each contact method", async (_, add) => {
    const pages = [];
    await using receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        pages.push({ path: new URL(request.url).pathname, text: await request.text() });
        return new Response("");
      },
    });
    await using daemon = await daemonWith('[alert]\nroute-topics = ["*"]');
    await using browser = await openBrowser();
    const ways = ["mail", "phone"].map((path) => ({
      kind: "post",
      options: { url: `${receiver.url}${path}` },
    }));
    await apply(
      daemon.url,
      ["person", { id: "anna", zone: "UTC", ways }],
      ["rota", { id: "ops", zone: "UTC", people: ["anna"], turn: "weekly" }],
      ["task", { id: "disk", script: SCRIPT }],
    );
    await add((await openPage(browser, daemon.url)).page, daemon.url);

    const points = HOSTS.map((host) => `disk,host=${host} v=95`);
    await api(daemon.url, "/write?db=db&rp=rp", points.join("\n"));
    const hasAll = (wanted) =>
      HOSTS.every((host) =>
        pages.some(({ path, text }) => path === wanted && text.includes(`host=${host} `)),
      );
    await until("both have all hosts", () => ["/mail", "/phone"].every(hasAll) || pages.length);
    expect(pages.map(({ path }) => path).sort()).toEqual(["/mail", "/phone"]);
  });
});
