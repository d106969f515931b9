/**
 * Single sign-on in Chromium, with a real provider and three members behind nginx. The start of a
 * sign-in, its callback and all other requests go to different members.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { accessibilityViolations, browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { freePort, Member, runWhileServing } from "#scripts/lab/lab.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { CLIENT, IdentityProvider } from "#test/support/identity-provider.ts";
import { startNginx } from "#test/support/nginx.ts";

const HOST = "127.0.0.1";
/** The address from which nginx connects. */
const PROXY = "127.0.0.3";

describe.if((browserMissing() ?? missingProgram("nginx")) === undefined)("single sign-on", () => {
  const stack = new AsyncDisposableStack();
  const members: Member[] = [];
  let provider: IdentityProvider;
  let browser: Browser;
  let url: string;
  let guardedUrl: string;
  let accessLog: string;

  const run = (program: string, ...args: string[]) =>
    runWhileServing(program, "-url", members[0].url.replace("://", "://eva:long-enough@"), ...args);

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-sign-on-"));
    stack.defer(() => rmSync(directory, { recursive: true, force: true }));
    const [port, guardedPort] = [await freePort(HOST), await freePort(HOST)];
    [url, guardedUrl] = [`http://${HOST}:${port}/`, `http://${HOST}:${guardedPort}/`];
    provider = await IdentityProvider.start(`${url}kapacitor/v1/sessions/oidc/callback`);
    stack.defer(() => provider.stop());
    const email = { email: "ida@x.example", email_verified: true };
    provider.accounts.ida = { preferred_username: "i.berg", groups: ["dev"], ...email };
    writeFileSync(join(directory, "secret"), `${CLIENT.secret}\n`);
    const http = `auth-enabled = true\npublic-url = "${url}"\ntrusted-proxies = ["${PROXY}"]`;
    const config = `[auth]
  enabled = true
[oidc]
  enabled = true
  name = "Example ID"
  issuer = "${provider.issuer}"
  client-id = "${CLIENT.id}"
  client-secret-file = "${directory}/secret"
  scopes = ["profile", "email", "groups"]
  [oidc.groups]
    dev = ["respond"]
[auth-proxy]
  enabled = true
  default-permissions = ["read"]`;
    for (const name of ["a", "b", "c"]) {
      const options = { name, host: HOST, directory: join(directory, name), http, config };
      const member = await Member.create(options);
      stack.defer(async () => void (await member.kill("SIGKILL")));
      members.push(member);
    }
    const [a, b, c] = members;
    await runWhileServing(
      "kapacitor",
      "-url",
      a.url,
      "user",
      "add",
      "eva",
      "-admin",
      "-password",
      "long-enough",
    );
    for (const { url: own, rpcAddress } of [b, c]) {
      const token = (await runWhileServing("kapacitorctl", "-url", own, "member", "token")).trim();
      await run("kapacitorctl", "member", "add", `-token=${token}`, rpcAddress);
    }
    const post = async (method: string, path: string, body: unknown) => {
      const headers = {
        Authorization: `Basic ${btoa("eva:long-enough")}`,
        "Content-Type": "application/json",
      };
      const init = { method, headers, body: JSON.stringify(body) };
      const response = await fetch(`${c.url}/kapacitor/v1${path}`, init);
      if (!response.ok) throw new Error(await response.text());
    };
    const ways = [{ kind: "smtp", options: { to: [email.email] } }];
    await post("PUT", "/people/ida", { zone: "UTC", ways });
    await post("POST", "/api/v2/alerts", [{ labels: { alertname: "DiskFull" } }]);
    writeFileSync(join(directory, "passwords"), "eva:{PLAIN}other\n");
    const nginx = await startNginx(
      port,
      `proxy_bind ${PROXY};
      server {
        listen ${HOST}:${port};
        proxy_set_header X-Forwarded-User "";
        location = /kapacitor/v1/sessions/oidc { proxy_pass ${a.url}; }
        location = /kapacitor/v1/sessions/oidc/callback { proxy_pass ${b.url}; }
        location / { proxy_pass ${c.url}; }
      }
      server {
        listen ${HOST}:${guardedPort};
        auth_basic Kapacitor;
        auth_basic_user_file ${directory}/passwords;
        proxy_set_header X-Forwarded-User $remote_user;
        location / { proxy_pass ${c.url}; }
      }`,
    );
    stack.defer(() => nginx.close());
    accessLog = join(nginx.directory, "access.log");
    browser = await openBrowser();
    stack.defer(() => browser.close());
  });
  afterAll(() => stack.disposeAsync());

  async function toProvider(hash = ""): Promise<Page> {
    const page = await browser.newPage();
    await page.goto(`${url}${hash}`);
    await page.getByRole("link", { name: "Continue with Example ID" }).click();
    return page;
  }

  async function logIn(page: Page): Promise<void> {
    await page.getByLabel("Account").fill("ida");
    await page.getByRole("button", { name: "Log in" }).click();
  }

  async function expectFailure(page: Page, reason: string): Promise<void> {
    expect(await page.getByRole("alert").textContent()).toContain(reason);
    expect(await page.getByLabel("Password").count()).toBe(1);
    expect(
      (await page.context().cookies()).filter(({ name }) => /^kapacitor-\w{8}$/.test(name)),
    ).toEqual([]);
  }

  test("a user signs in across members, acknowledges as their person, and signs out", async () => {
    const page = await toProvider("#silences");
    await logIn(page);
    expect(await page.locator(".who summary").textContent()).toBe("oidc:i.berg");
    expect(page.url()).toBe(`${url}#silences`);
    expect(readFileSync(accessLog, "utf8")).toContain(
      `303 ${HOST}:${members[1].apiPort} GET /kapacitor/v1/sessions/oidc/callback`,
    );
    await page.goto(`${url}#alerts`);
    await page
      .locator(".events li")
      .getByRole("button", { name: "Acknowledge", exact: true })
      .click();
    await page.getByRole("button", { name: "Unacknowledge" }).waitFor();
    expect(await run("kapacitor", "alert", "list")).toMatch(/\bida\b/);
    await page.locator(".who summary").click();
    const link = page.getByRole("link", { name: "My on-call page" });
    expect(await link.getAttribute("href")).toBe("#person?id=ida");
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByLabel("Password").waitFor();
    await page.reload();
    await page.getByLabel("Password").waitFor();
    await page.close();
  });

  test("user remove signs the user out", async () => {
    const page = await toProvider();
    await logIn(page);
    await page.locator(".who summary").waitFor();
    await run("kapacitor", "user", "remove", "oidc:i.berg");
    await page.getByRole("link", { name: "Continue with Example ID" }).waitFor();
    await page.close();
  });

  test("a wrong state is rejected", async () => {
    const page = await toProvider();
    await page.getByLabel("Account").waitFor();
    const callback = `${url}kapacitor/v1/sessions/oidc/callback?code=c&state=wrong`;
    await page.goto(`${callback}&iss=${provider.issuer}`);
    await expectFailure(page, "the state in the response belongs to another sign-in");
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.close();
  });

  test.each([
    ["a wrong audience", { aud: "grafana" }, '"aud" (audience)'],
    ["a wrong issuer", { iss: "https://other.example" }, '"iss" (issuer)'],
    ["an expired token", { exp: 1_000_000_000 }, '"exp" (expiration time)'],
  ])("%s is rejected, and the next attempt works", async (_, claims, reason) => {
    provider.falsified = claims;
    const page = await toProvider();
    await logIn(page);
    await expectFailure(page, reason).finally(() => (provider.falsified = undefined));
    await page.getByRole("link", { name: "Continue with Example ID" }).click();
    await page.locator(".who summary").waitFor();
    await page.close();
  });

  test("nginx with its own passwords signs a user in, who is not the local user of that name", async () => {
    const page = await browser.newPage({ httpCredentials: { username: "eva", password: "other" } });
    await page.goto(guardedUrl);
    await page.locator(".who summary").click();
    await page.getByText("Signed in as proxy:eva (permissions: read)").waitFor();
    expect(await page.getByRole("button", { name: "Sign out" }).count()).toBe(0);
    await page.close();
    for (const other of [url, `${members[2].url}/`]) {
      const headers = { "X-Forwarded-User": "eva" };
      expect((await fetch(`${other}kapacitor/v1/tasks`, { headers })).status).toBe(401);
    }
  });

  test("while the provider is down, members start and a password works", async () => {
    await provider.stop();
    for (const member of members) {
      await member.kill();
      await member.start();
    }
    const page = await toProvider();
    await expectFailure(page, "the identity provider is not reachable: connection refused");
    await page.getByLabel("Username").fill("eva");
    await page.getByLabel("Password").fill("long-enough");
    await page.getByRole("button", { name: "Sign in" }).click();
    expect(await page.locator(".who summary").textContent()).toBe("eva");
    await page.close();
  });
});
