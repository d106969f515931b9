/** Finds and undoes a change, and meets conflicts, in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RESPONSE_CACHE_MS } from "#http/limits.ts";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";
import { screenshots } from "./screenshots.ts";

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
    const url = handler("chat", "chat?token=typed").options.url;
    await page.getByLabel(/url.token .*chat\?token=REDACTED/).fill(url);
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByText("is not the secret of that version").waitFor();
    await page.getByRole("button", { name: "Restore with the new secret" }).click();
    await page.getByText("Restored.").waitFor();
    expect((await api(`GET ${HANDLERS}/chat`)).options.url).toBe(url);
  });

  test("a handler's form shows someone else's change, keeps its text, and overwrites only if asked to", async () => {
    await api(`POST ${HANDLERS}`, handler("shared", "old"));
    const page = await open("handlers?topic=disk&id=shared");
    await page.getByLabel("Repeat interval").fill("15m");
    await api(`PUT ${HANDLERS}/shared`, handler("shared", "new", { repeat: "5m" }));
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByText(/^- options.*\/new/).waitFor();
    await page.getByText(/Last changed at .* through the API/).waitFor();
    expect(await api(`GET ${HANDLERS}/shared`)).toMatchObject(handler("shared", "new"));
    await page.getByRole("button", { name: "Overwrite" }).click();
    await page.getByLabel("Repeat interval").waitFor({ state: "detached" });
    expect(await api(`GET ${HANDLERS}/shared`)).toMatchObject(
      handler("shared", "old", { repeat: "15m" }),
    );
  });

  test("two users who edit one silence keep each other's changes, and do not revive it", async () => {
    const matchers = [{ name: "topic", value: "shared" }];
    const { id } = await api("POST /alerts/silences", { matchers, duration: "1h", author: "eva" });
    const path = `/alerts/silences/${id}`;
    const [page, other] = [await open("silences"), await open("silences")];
    const submit = (on) => on.locator("main form button[type=submit]").click();
    const edit = async (on, comment) => {
      await on.getByRole("button", { name: /^Edit/ }).click();
      await on.getByLabel("Comment").fill(comment);
    };
    await edit(page, "first");
    await other.getByRole("button", { name: /^Extend/ }).click();
    await submit(other);
    await other.locator("main form").waitFor({ state: "detached" });
    const { ends } = await api(`GET ${path}`);
    await edit(other, "second");
    await submit(page);
    await page.locator("main form").waitFor({ state: "detached" });
    expect(await api(`GET ${path}`)).toMatchObject({ comment: "first", ends });

    await submit(other);
    await other.getByText("Someone else changed this while you were editing.").waitFor();
    expect(await other.getByLabel("Comment").inputValue()).toBe("second");
    // A poll would replace the button.
    await other.route(/\/alerts\/silences(\?|$)/, (route) =>
      route.request().method() === "GET" ? undefined : route.continue(),
    );
    await api(`DELETE ${path}`);
    await other.getByRole("button", { name: "Overwrite" }).click();
    await other.getByText("This silence has ended").waitFor();
    expect((await api("GET /alerts/silences?status=active")).silences).toEqual([]);
  });

  test("a silence's form keeps its text, and says why, when someone else changes the matchers", async () => {
    const silence = (value, more = {}) =>
      api("POST /alerts/silences", {
        matchers: [{ name: "topic", value }],
        duration: "1h",
        author: "eva",
        ...more,
      });
    const { id } = await silence("narrow");
    const page = await open("silences");
    await page.getByRole("button", { name: /^Edit.*narrow/ }).click();
    await page.getByLabel("Comment").fill("mine");
    const theirs = await silence("wide", { replaces: id });
    await page.getByText("someone else has replaced it").waitFor();
    expect(await page.getByLabel("Comment").inputValue()).toBe("mine");
    await screenshots(page, "silence-replaced");
    const active = async () => (await api("GET /alerts/silences?status=active")).silences;
    expect(await active()).toMatchObject([{ id: theirs.id }]);
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("heading", { name: /^Expired/ }).waitFor();
    await api(`DELETE /alerts/silences/${theirs.id}`);
  });

  test("the rule editor follows the server until it is edited, keeps another user's status, and can recreate a deleted rule", async () => {
    const script = (comment) => `// ${comment}\ndbrp "t"."a"\nstream|from().measurement('x')\n`;
    await api("POST /tasks", { id: "followed", status: "enabled", script: script("first") });
    const stored = () => api("GET /tasks/followed?script-format=raw");
    const page = await open("editor?id=followed");
    const type = async (text) => {
      await page.getByRole("textbox", { name: "Script" }).click();
      await page.keyboard.press("Control+Home");
      await page.keyboard.insertText(text);
    };
    await page.getByText("// first").waitFor();
    await api("PATCH /tasks/followed", { script: script("second") });
    await page.getByText("// second").waitFor();
    await type("// mine\n");
    await api("PATCH /tasks/followed", { status: "disabled" });
    await click(page, "Save");
    await click(page, "Save changes");
    await page.getByRole("form", { name: "Save" }).waitFor({ state: "detached" });
    expect(await stored()).toMatchObject({
      status: "disabled",
      script: `// mine\n${script("second")}`,
    });
    expect(await page.getByText("unsaved changes").count()).toBe(0);

    await type("// again\n");
    await api("DELETE /tasks/followed");
    await page.getByText("Someone else deleted this").waitFor();
    await screenshots(page, "rule-deleted");
    await click(page, "Create it again");
    await click(page, "Save");
    await click(page, "Create rule");
    await page.waitForURL(/#task\?id=followed/);
    expect((await stored()).script).toStartWith("// again\n// mine");
  });

  test("a form says what is missing, and History says that it ignores an end before the start", async () => {
    const page = await open("history?from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z");
    await page.getByText("The end must be after the start.").waitFor();
    await screenshots(page, "history-range");
    await page.goto(`${world.daemon.url}/#rota`);
    await page.getByText("Add at least one participant.").waitFor();
    await screenshots(page, "rota-empty");
  });

  test("a page that is reopened after another user's edit shows that edit, and does not undo it", async () => {
    await api("PUT /people/zoe", { name: "Zoe", zone: "UTC", ways: [] });
    const page = await open("person?id=zoe");
    await page.getByRole("heading", { name: "Zoe" }).waitFor();
    await page.goto(`${world.daemon.url}/#changes`);
    await page.getByRole("heading", { name: "Changes" }).waitFor();
    await api("PUT /people/zoe", { name: "Zoe Berg", zone: "UTC", ways: [] });
    await page.goBack();
    await page.getByRole("heading", { name: "Zoe Berg" }).waitFor();
    expect(await page.getByLabel("Name", { exact: true }).inputValue()).toBe("Zoe Berg");
    expect(await page.getByRole("button", { name: "Save", exact: true }).isDisabled()).toBe(true);
  });

  test("a snooze runs to its end under that name, and a double tap adds one note", async () => {
    const alerts = [{ topic: "disk", event: "full" }];
    const page = await open("event?topic=disk&id=full");
    await page.evaluate(() => localStorage.setItem("kapacitor-author", "eva"));
    await page.reload();
    await page.getByRole("button", { name: "Snooze…" }).click();
    await page.getByRole("button", { name: /^Snooze until 08:00 \(.+\)$/ }).click();
    await page.getByText(/^Snoozed by you until/).waitFor();
    await screenshots(page, "snoozed");
    const trace = JSON.stringify(await api("GET /alerts/topics/disk/events/full/trace"));
    expect(trace).toContain("snoozed by eva");
    expect(trace).not.toMatch(/acknowledged by/i);
    const { events } = await api("GET /alerts/history?topic=disk");
    expect(events[0].acknowledged).toMatchObject([{ user: "eva", snoozed: true }]);
    await page.getByRole("button", { name: "Acknowledge instead" }).click();
    await page.getByText(/^Acknowledged by you at/).waitFor();
    await page.getByText("eva acknowledged", { exact: true }).waitFor();
    await api("POST /alerts/acks", { alerts, user: "eva", duration: "2s" });
    await page.getByText("eva snoozed it for 2 s").waitFor();
    await page.getByText("The snooze by eva expired").waitFor();
    await page.getByRole("button", { name: "Acknowledge", exact: true }).waitFor();

    await page.getByLabel("Note").fill("once");
    await page.locator(".note-form").evaluate((form) => [1, 2].map(() => form.requestSubmit()));
    await page.getByText("eva: once").waitFor();
    const { timeline } = await api("GET /alerts/incident?topic=disk&id=full");
    expect(timeline.filter(({ kind }) => kind === "note")).toHaveLength(1);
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

  const hook = { kind: "post", options: { url: "http://a.test/?token=hunter" } };
  const rota = { zone: "UTC", people: ["eva"], turn: "daily 09:00", announce: hook };
  const plan = { matchers: [{ name: "topic", value: "b" }], zone: "UTC", author: "eva" };
  const task = (limit) => ({ script: `dbrp "t"."a" ${TASK.replace("90", limit)}` });
  const edits = (path, ...bodies) => bodies.map((body) => [`PUT ${path}`, body]);
  const click = (page, name) => page.getByRole("button", { name, exact: true }).click();

  test.each([
    {
      button: "Disable stale",
      hash: "task?id=stale",
      path: "/tasks/stale",
      versions: [
        ["POST /tasks", { id: "stale", status: "enabled", ...task(1) }],
        ["PATCH /tasks/stale", task(2)],
      ],
    },
    {
      button: "Delete old",
      hash: "task?id=old",
      path: "/tasks/old",
      versions: [
        ["POST /tasks", { id: "old", ...task(1) }],
        ["PATCH /tasks/old", task(2)],
      ],
    },
    {
      button: "Delete stale",
      hash: "rota?id=stale",
      path: "/rotas/stale",
      versions: edits("/rotas/stale", rota, { ...rota, hours: "mon-fri 08:00-18:00" }),
    },
    {
      button: "Delete Ben",
      hash: "person?id=ben",
      path: "/people/ben",
      versions: edits(
        "/people/ben",
        { name: "Ben", zone: "UTC" },
        { name: "Ben", zone: "UTC", ways: [hook] },
      ),
    },
    {
      button: "Delete stale",
      hash: "silences",
      path: "/silences/plans/stale",
      versions: edits(
        "/silences/plans/stale",
        { ...plan, hours: "sun 02:00-03:00" },
        { ...plan, hours: "sun 02:00-04:00" },
      ),
    },
    {
      button: "Delete stale",
      hash: "handlers",
      row: "stale",
      path: `${HANDLERS}/stale`,
      versions: [
        [`POST ${HANDLERS}`, { id: "stale", ...hook }],
        [`PUT ${HANDLERS}/stale`, { id: "stale", ...hook, repeat: "5m" }],
      ],
    },
    {
      button: "Reset smtp host",
      hash: "config",
      path: "/config/smtp/",
      versions: ["a.test", "b.test"].map((host) => ["POST /config/smtp/", { set: { host } }]),
    },
    {
      button: "Remove slack stale",
      hash: "config",
      path: "/config/slack/stale",
      versions: [
        ["POST /config/slack", { add: { workspace: "stale", url: "http://a.test/secret" } }],
        ["POST /config/slack/stale", { set: { channel: "#ops" } }],
      ],
    },
  ])(
    "the button on $hash acts on $path only in the version that the page has shown",
    async ({ button, hash, path, row, versions: [first, second] }) => {
      await api("PUT /people/eva", { zone: "UTC" });
      await api(...first);
      const page = await open(hash);
      const ask = async () => {
        if (row) await click(page, `Details of ${row}`);
        await click(page, button);
      };
      const confirm = () => page.getByRole("button", { name: /^Yes, / }).click();
      await ask();
      await page.getByRole("button", { name: /^Yes, / }).waitFor();
      // A poll would show the new version, so requests wait until the button has been pressed.
      const pressed = Promise.withResolvers();
      await page.route("**/kapacitor/**", (route) => pressed.promise.then(() => route.fallback()));
      await api(...second);
      const last = async () => (await api("GET /changes?limit=1")).changes[0];
      const edit = await last();
      await confirm();
      pressed.resolve();
      await page.getByText(/someone else has changed it/).waitFor();
      expect(await last()).toEqual(edit);

      // The server briefly caches the lists that pages poll, so a reload could show the old version.
      await Bun.sleep(RESPONSE_CACHE_MS);
      await page.reload();
      await ask();
      const sent = page.waitForResponse(
        (one) => one.request().method() !== "GET" && !/preview/.test(one.url()),
      );
      const { tag } = await fetch(`${world.daemon.url}/kapacitor/v1${path}`).then(
        ({ headers }) => ({ tag: headers.get("ETag") }),
      );
      await confirm();
      expect((await sent).request().headers()["if-match"]).toBe(tag);
      expect((await sent).ok()).toBe(true);
      expect(await last()).toMatchObject({ name: edit.name, via: "ui" });
      await page.close();
    },
  );

  test("a check-in is deleted only with the declaration that the page has shown", async () => {
    const declare = (grace) =>
      api("POST /definitions/apply", {
        definitions: [{ kind: "check-in", path: "a.yaml", body: { job: "a", every: "1d", grace } }],
      });
    const jobs = async () => (await api("GET /check-ins")).jobs.map(({ job }) => job);
    const remove = async (job, meanwhile?) => {
      const page = await open("check-ins");
      await click(page, `Delete ${job}`);
      const pressed = Promise.withResolvers();
      await page.route("**/kapacitor/**", (route) => pressed.promise.then(() => route.fallback()));
      await meanwhile?.();
      const sent = page.waitForResponse((one) => one.request().method() === "DELETE");
      await page.getByRole("button", { name: /^Yes, / }).click();
      pressed.resolve();
      const status = (await sent).status();
      await page.close();
      return status;
    };
    for (const job of ["a", "b"]) await api(`POST /check-ins/${job}?every=1d`);
    expect(await remove("a", () => declare("10m"))).toBe(412);
    expect(await remove("a", () => declare("20m"))).toBe(412);
    expect(await jobs()).toEqual(["a", "b"]);
    // A run is no change of the definition.
    for (const job of ["a", "b"])
      expect(await remove(job, () => api(`POST /check-ins/${job}?every=1d`))).toBe(204);
    expect(await jobs()).toEqual([]);
  });

  test("a rota's form sets and removes its Slack user group", async () => {
    await api("PUT /people/eva", { zone: "UTC" });
    await api("PUT /rotas/db", rota);
    const page = await open("rota?id=db");
    for (const group of ["oncall-db", undefined]) {
      await page.getByLabel("Slack user group").fill(group ?? "");
      await click(page, "Save");
      await page.getByText("Saved.").waitFor();
      expect((await api("GET /rotas/db"))["slack-group"]).toBe(group);
    }
    await page.getByLabel("Slack user group").fill("on call");
    await page.getByText(/is not the handle of a user group/).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });
});
