/** Finds and undoes a change, and meets conflicts, in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const TASK =
  "stream|from().measurement('disk')|alert().id('full').crit(lambda: \"v\" > 90.0).topic('disk')";
const HANDLERS = "/alerts/topics/disk/handlers";

let world: UiFixture;

async function api(request: string, body?: unknown) {
  const [method, path] = request.split(" ");
  const init = { method, body: typeof body === "object" ? JSON.stringify(body) : body };
  const response = await fetch(`${world.daemon.url}/kapacitor/v1${path}`, init);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text && JSON.parse(text);
}

const handler = (id, path, more = {}) => ({
  id,
  kind: "post",
  options: { url: `http://127.0.0.1:${world.receiver.port}/${path}` },
  ...more,
});

async function open(hash: string) {
  const opened = await openPage(world.browser, world.daemon.url);
  await opened.page.goto(`${world.daemon.url}/#${hash}`);
  return opened.page;
}

describe.skipIf(missing !== undefined)(`changes ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-changes-")));
  });
  afterAll(() => world?.close());

  test("an incident that paged nobody links to the edit that caused it, which is then undone", async () => {
    const dbrps = [{ db: "t", rp: "a" }];
    for (const id of ["disk", "unrelated"])
      await api("POST /tasks", {
        id,
        status: id === "disk" ? "enabled" : "disabled",
        dbrps,
        script: TASK,
      });
    await api(`POST ${HANDLERS}`, handler("ops", "ops"));
    await api(`PUT ${HANDLERS}/ops`, handler("ops", "ops", { match: "level() == WARNING" }));
    await api("POST /write?db=t&rp=a", "disk v=97");
    const { changes } = await api("GET /alerts/topics/disk/events/full/trace");
    expect(changes.map(({ name, verb }) => `${verb} ${name}`)).toEqual([
      "change disk/ops",
      "create disk/ops",
      "create disk",
    ]);

    const page = await open("event?topic=disk&id=full");
    await page.getByRole("link", { name: "changed handler disk/ops" }).click();
    await page.getByText("+ match: level() == WARNING").waitFor();
    await page.getByRole("button", { name: "Undo this change" }).click();
    await page.getByText("- match: level() == WARNING").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("in the web UI, as a restore").waitFor();
    expect((await api(`GET ${HANDLERS}/ops`)).match).toBe("");
  });

  test("a deleted handler is restored after its secret is entered", async () => {
    await api(`POST ${HANDLERS}`, handler("chat", "chat?token=hunter"));
    await api(`DELETE ${HANDLERS}/chat`);
    const page = await open("changes?kind=handler");
    await page.getByRole("link", { name: "deleted handler disk/chat" }).click();
    await page.getByRole("button", { name: "Undo this change" }).click();
    await page.getByLabel("url.token").fill("typed");
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByRole("button", { name: "Restore", exact: true }).click();
    await page.getByText("Restored.").waitFor();
    expect((await api(`GET ${HANDLERS}/chat`)).options.url).toEndWith("?token=typed");
  });

  test("a handler's form shows someone else's change, keeps its text, and overwrites only on the next save", async () => {
    await api(`POST ${HANDLERS}`, handler("shared", "old"));
    const page = await open("handlers?topic=disk&id=shared");
    await page.getByLabel("Repeat interval").fill("15m");
    await api(`PUT ${HANDLERS}/shared`, handler("shared", "new"));
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByText(/^\+ options.*\/new/).waitFor();
    await page.getByText(/Last changed at .* through the API/).waitFor();
    expect(await api(`GET ${HANDLERS}/shared`)).toMatchObject(handler("shared", "new"));
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByLabel("Repeat interval").waitFor({ state: "detached" });
    expect(await api(`GET ${HANDLERS}/shared`)).toMatchObject(
      handler("shared", "old", { repeat: "15m" }),
    );
  });

  test("a new maintenance window does not replace one of the same name", async () => {
    const plan = await api("PUT /silences/plans/backups", {
      matchers: [{ name: "topic", value: "a" }],
      zone: "UTC",
      hours: "sun 02:00-03:00",
      author: "eva",
    });
    const page = await open("silences?new=host%3Ddb2");
    await page.getByLabel("weekly").check();
    await page.getByLabel("Name", { exact: true }).fill("backups");
    await page.locator("main form button[type=submit]").click();
    await page.getByText("this ID already exists").waitFor();
    expect(await api("GET /silences/plans/backups")).toEqual(plan);
  });
});
