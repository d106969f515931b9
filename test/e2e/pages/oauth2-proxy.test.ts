/** Chromium, then oauth2-proxy with a real provider, then nginx, which normalizes paths. */

import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { addAdmin, freePort, Member, runWhileServing } from "#scripts/lab/lab.ts";
import { missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { CLIENT, IdentityProvider } from "#test/support/identity-provider.ts";
import { startNginx } from "#test/support/nginx.ts";
import { found } from "#test/support/until.ts";

const HOST = "127.0.0.1";
const PROXY = "127.0.0.3";
const missing = browserMissing() ?? missingProgram("nginx") ?? missingProgram("oauth2-proxy");

test.skipIf(missing !== undefined).each([
  ["redirects", true],
  ["shows its own page", false],
])(
  "a user opens an alert with slashes, and signs in again at a proxy that %s",
  async (_, redirects) => {
    await using stack = new AsyncDisposableStack();
    const closing = (server) => stack.adopt(server, () => server.close());
    const directory = stack.adopt(mkdtempSync(join(tmpdir(), "kapacitor-proxy-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    const [port, nginxPort] = [await freePort(HOST), await freePort(HOST)];
    const origin = `http://${HOST}:${port}`;
    const provider = stack.adopt(await IdentityProvider.start(`${origin}/oauth2/callback`), (one) =>
      one.stop(),
    );
    const email = "i.berg@x.example";
    provider.accounts.ida = { email, email_verified: true, groups: ["chess", "developers"] };
    const [section] = /\[auth-proxy\]\n[^`]*/.exec(readFileSync("docs/single-sign-on.md", "utf8"));
    const http = `auth-enabled = true\npublic-url = "${origin}/k/"\ntrusted-proxies = ["${PROXY}"]`;
    const member = await Member.create({
      name: "a",
      host: HOST,
      directory,
      http,
      config: `[auth]\nenabled = true\n${section}`,
    });
    stack.defer(() => member.kill("SIGKILL"));
    const call = (method, path, body) =>
      fetch(`${member.url}/kapacitor/v1${path}`, {
        method,
        headers: {
          Authorization: `Basic ${btoa("eva:long-enough")}`,
          "Content-Type": "application/json",
        },
        body: JSON.stringify(body),
      });
    addAdmin(member.url, "eva", "long-enough");
    await call("PUT", "/people/ida", {
      zone: "UTC",
      ways: [{ kind: "smtp", options: { to: [email] } }],
    });
    await call("POST", "/api/v2/alerts", [
      { labels: { alertname: "DiskFull", mountpoint: "//var/../lib" } },
    ]);
    const { id } = await found(
      "the alert",
      async () =>
        (await (await call("GET", "/alerts/topics/prometheus/events")).json()).events?.[0],
    );
    closing(
      await startNginx(
        nginxPort,
        `server { listen ${HOST}:${nginxPort}; location /k/ { proxy_bind ${PROXY}; proxy_pass ${member.url}/; } }`,
      ),
    );
    const flags = {
      provider: "oidc",
      "oidc-issuer-url": provider.issuer,
      "client-id": CLIENT.id,
      "client-secret": CLIENT.secret,
      "code-challenge-method": "S256",
      "redirect-url": `${origin}/oauth2/callback`,
      "http-address": `${HOST}:${port}`,
      upstream: `http://${HOST}:${nginxPort}/`,
      "email-domain": "*",
      "cookie-secret": "0123456789abcdef".repeat(2),
      "cookie-secure": false,
      "cookie-csrf-per-request": true,
      "skip-provider-button": redirects,
    };
    closing(
      await startServer(
        "oauth2-proxy",
        () => Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
        () =>
          fetch(`${origin}/ping`).then(
            ({ ok }) => ok,
            () => false,
          ),
      ),
    );

    const page = await closing(await openBrowser()).newPage();
    const passProxyPage = () =>
      redirects || page.getByRole("button", { name: "Sign in with" }).click();
    await page.goto(`${origin}/k/`);
    await passProxyPage();
    await page.getByLabel("Account").fill("ida");
    await page.getByRole("button", { name: "Log in" }).click();
    expect(await page.locator(".who summary").textContent()).toBe(`proxy:${email}`);
    await page.goto(`${origin}/k/#event?${new URLSearchParams({ topic: "prometheus", id })}`);
    const heading = page.getByRole("heading", { level: 1, name: "DiskFull" });
    await heading.waitFor();
    const cli = (...args) =>
      runWhileServing(
        "kapacitor",
        "-url",
        `http://eva:long-enough@${HOST}:${nginxPort}/k/`,
        ...args,
      );
    expect(await cli("alert", "trace", "prometheus", id)).toContain("WARNING");
    expect(await cli("user", "accounts")).toMatch(/proxy:i.berg@x.example +ida/);

    await page.context().clearCookies({ name: /^_oauth2_proxy/ });
    const signIn = page.getByRole("button", { name: "Sign in", exact: true });
    await Promise.all([page.waitForEvent("load"), signIn.click()]);
    await passProxyPage();
    await heading.waitFor();
    expect(await signIn.count()).toBe(0);
  },
);
