/**
 * The web UI, single sign-on, the manual, links in notifications and the CLI behind nginx, which
 * serves nothing outside the prefix.
 */

import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { freePort, Member, runWhileServing, Webhook } from "#scripts/lab/lab.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { CLIENT, IdentityProvider } from "#test/support/identity-provider.ts";
import { startNginx } from "#test/support/nginx.ts";
import { found } from "#test/support/until.ts";

const HOST = "127.0.0.1";
const PAGES =
  "alerts oncall morning silences history tasks handlers cluster recordings config users tokens";

const FILES = (receiver: string) => ({
  "tasks/disk.tick": `dbrp "telegraf"."autogen"
stream|from().measurement('disk')|alert().id('db1').crit(lambda: TRUE).topic('disk')
  .message('db1 is full').details('{{ .URL }} {{ .AckURL }}')`,
  "handlers/hook.yaml": `{topic: disk, id: hook, kind: post, options: {url: "${receiver}"}}`,
  "people/ida.yaml": "zone: UTC",
  "rotas/night.yaml": "{zone: UTC, people: [ida], turn: daily}",
});

test.if((browserMissing() ?? missingProgram("nginx")) === undefined).each([
  ["leaves", "/kapacitor/", ""],
  ["removes", "/kapacitor/", "/"],
  ["removes", "/team/alerts/", "/"],
])("everything works behind a proxy that %s the prefix %s", async (_, prefix, target) => {
  await using stack = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-prefix-"));
  stack.defer(() => rmSync(directory, { recursive: true, force: true }));
  const port = await freePort(HOST);
  const origin = `http://${HOST}:${port}`;
  const url = origin + prefix;
  const provider = await IdentityProvider.start(`${url}kapacitor/v1/sessions/oidc/callback`);
  stack.defer(() => provider.stop());
  provider.accounts.ida = { preferred_username: "ida" };
  const member = await Member.create({
    name: "a",
    host: HOST,
    directory,
    http: `auth-enabled = true\npublic-url = "${url}"`,
    config: `[auth]\nenabled = true\n[oidc]\nenabled = true\nissuer = "${provider.issuer}"
client-id = "${CLIENT.id}"\nclient-secret = "${CLIENT.secret}"\ndefault-permissions = ["admin"]`,
  });
  stack.defer(async () => void (await member.kill("SIGKILL")));
  const nginx = await startNginx(
    port,
    `server {
      listen ${HOST}:${port};
      location ${prefix} {
        proxy_pass ${member.url}${target};
        proxy_set_header Host $host;
        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
        proxy_set_header X-Forwarded-Proto $scheme;
        proxy_buffering off;
      }
      location / { return 410; }
    }`,
  );
  stack.defer(() => nginx.close());
  const webhook = new Webhook(HOST);
  stack.defer(() => webhook.close());

  await runWhileServing(
    "kapacitor",
    "-url",
    member.url,
    "user",
    "add",
    "eva",
    "-admin",
    "-password",
    "long-enough",
  );
  const run = (program: string, ...args: string[]) =>
    runWhileServing(program, "-url", url.replace("://", "://eva:long-enough@"), ...args);
  for (const [path, text] of Object.entries(FILES(webhook.url)))
    await Bun.write(join(directory, "alerts", path), text);
  await run("kapacitor", "apply", join(directory, "alerts"));
  await run("kapacitor", "backup", join(directory, "backup"));
  expect(await run("kapacitor", "show", "disk")).toContain("Executing: true");
  expect(await run("kapacitorctl", "member", "list")).toContain("alive");
  const calendar = (await run("kapacitor", "oncall", "calendar", "night")).trim();
  expect(calendar).toStartWith(url);
  expect(await (await fetch(calendar)).text()).toStartWith("BEGIN:VCALENDAR");

  const write = { method: "POST", body: "disk v=1" };
  expect(
    (await fetch(`${url}write?db=telegraf&rp=autogen&u=eva&p=long-enough`, write)).status,
  ).toBe(204);
  const { body } = await found("the notification", () => webhook.received[0]);
  const [alertUrl, ackUrl] = body.details.replaceAll("&amp;", "&").split(" ");
  expect([alertUrl, ackUrl]).toEqual([
    `${url}#event?topic=disk&id=db1`,
    expect.stringContaining(`${url}ack/`),
  ]);

  const browser = await openBrowser();
  stack.defer(() => browser.close());
  const { page, faults } = await openPage(browser, origin);
  await page.goto(ackUrl);
  await page.getByRole("button", { name: "Acknowledge", exact: true }).click();
  await page.getByText(/^You acknowledged this/).waitFor();

  await page.goto(alertUrl);
  await page.getByRole("link", { name: "Continue with single sign-on" }).click();
  await page.getByLabel("Account").fill("ida");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("link", { name: "Edit rule" }).waitFor();
  expect(page.url()).toBe(alertUrl);
  await page.getByRole("link", { name: "Edit rule" }).click();
  await page.getByRole("textbox", { name: "Script" }).waitFor();
  for (const name of PAGES.split(" ")) {
    await page.goto(`${url}#${name}`);
    await page
      .locator(`a[href="#${name}"][aria-current], main h1`)
      .first()
      .waitFor({ state: "attached" });
  }
  await page.goto(`${url}log`);
  await run("kapacitor", "disable", "disk");
  await page.getByText("updateTask").first().waitFor();
  await page.goto(`${url}docs`);
  await page.getByRole("link", { name: "Web UI" }).first().click();
  await page.getByRole("heading", { name: "Web UI", exact: true }).waitFor();

  await page.goto(url.slice(0, -1));
  await page.locator(".who summary").click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByLabel("Username").fill("eva");
  await page.getByLabel("Password").fill("long-enough");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("link", { name: "db1 is full" }).waitFor();
  const own = (await page.context().cookies()).filter(({ name }) => name.startsWith("kapacitor"));
  // The session and the marker of the sign-out both belong to the API.
  const api = `${prefix}kapacitor/v1`;
  expect(own.map(({ path }) => path).sort()).toEqual([`${prefix}ack`, api, api]);

  // A request that is under way at the sign-out gets a 401, and a backtest has no database here.
  const isExpected = (text: string) =>
    [provider.issuer, "status of 401", "/v1/backtests"].some((part) => text.includes(part));
  expect(faults.filter((fault) => !isExpected(fault))).toEqual([]);
  const requests = readFileSync(join(nginx.directory, "access.log"), "utf8").split("\n");
  // `member list` offers a new server to a cluster, which only the server's owner may do.
  expect(requests.filter((line) => /^(?:403|404|410|502)/.test(line))).toEqual([
    expect.stringMatching(/^403 .* POST .*\/cluster\/consent /),
  ]);
});
