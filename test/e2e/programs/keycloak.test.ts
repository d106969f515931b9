/** Chromium signs in with a real Keycloak, which is set up as the manual says. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser } from "playwright-core";
import { browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { addAdmin, freePort, Member } from "#scripts/lab/lab.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { cleanUp, openDirectory, undo } from "../influxdb/influx-lab.ts";

const HOST = "127.0.0.1";
const SECRET = "planted-secret";

const user = (username, ...groups) => ({
  username,
  groups,
  enabled: true,
  email: `${username}@example.com`,
  emailVerified: true,
  firstName: username,
  lastName: username,
  credentials: [{ type: "password", value: SECRET }],
});

const realm = (redirectUri) => ({
  realm: "ops",
  enabled: true,
  groups: [{ name: "sre" }, { name: "eng", subGroups: [{ name: "sre" }, { name: "web" }] }],
  users: [user("ann", "/sre"), user("ben", "/eng/web"), user("cem", "/eng/sre")],
  clients: [
    {
      clientId: "kapacitor",
      secret: SECRET,
      redirectUris: [redirectUri],
      attributes: { "pkce.code.challenge.method": "S256" },
      protocolMappers: [
        {
          name: "groups",
          protocol: "openid-connect",
          protocolMapper: "oidc-group-membership-mapper",
          config: { "claim.name": "groups", "full.path": "true", "id.token.claim": "true" },
        },
      ],
    },
  ],
});

describe.skipIf((missingProgram("kc.sh") ?? browserMissing()) !== undefined)("Keycloak", () => {
  let member: Member;
  let browser: Browser;

  beforeAll(async () => {
    const keycloak = new RealProcess("kc.sh");
    undo.push(async () => {
      // The script passes SIGTERM on to its JVM, which SIGKILL would leave running.
      await keycloak.stop("SIGTERM");
      await keycloak.close();
    });
    const [port, ...ports] = await Promise.all([1, 2, 3, 4].map(() => freePort(HOST)));
    const [origin, publicUrl] = [`http://${HOST}:${port}`, `http://${HOST}:${ports[2]}/`];
    await keycloak.start({
      args: ["start-dev", "--db=dev-mem", `--http-host=${HOST}`, `--http-port=${port}`],
      env: { KC_BOOTSTRAP_ADMIN_USERNAME: "admin", KC_BOOTSTRAP_ADMIN_PASSWORD: "admin" },
      isUp: async () => (await fetch(`${origin}/realms/master`)).ok,
      boundMs: 400_000,
    });
    const form = {
      grant_type: "password",
      client_id: "admin-cli",
      username: "admin",
      password: "admin",
    };
    const login = { method: "POST", body: new URLSearchParams(form) };
    const tokens = await fetch(`${origin}/realms/master/protocol/openid-connect/token`, login);
    const created = await fetch(`${origin}/admin/realms`, {
      method: "POST",
      headers: {
        Authorization: `Bearer ${(await tokens.json()).access_token}`,
        "Content-Type": "application/json",
      },
      body: JSON.stringify(realm(`${publicUrl}kapacitor/v1/sessions/oidc/callback`)),
    });
    expect(created.status).toBe(201);
    member = await Member.create({
      name: "a",
      host: HOST,
      ports,
      directory: openDirectory(),
      http: `auth-enabled = true\npublic-url = "${publicUrl}"`,
      config: `[auth]
enabled = true
[oidc]
enabled = true
issuer = "${origin}/realms/ops"
client-id = "kapacitor"
client-secret = "${SECRET}"
[oidc.groups]
sre = ["admin"]
"eng/web" = ["respond"]`,
    });
    undo.push(() => member.kill("SIGKILL"));
    addAdmin(member.url, "eva", SECRET);
    browser = await openBrowser();
    undo.push(() => browser.close());
  });
  afterAll(cleanUp);

  async function signIn(name) {
    const page = await browser.newPage();
    page.setDefaultTimeout(90_000);
    await page.goto(member.url);
    await page.getByText("Continue with single sign-on").click();
    await page.locator("#username").fill(name);
    await page.locator("#password").fill(SECRET);
    await page.locator("#kc-login").click();
    return page;
  }

  test.each([
    ["ann", true],
    ["ben", false],
  ])("%s signs in with the permissions of a group (administrator: %p)", async (name, isAdmin) => {
    const page = await signIn(name);
    expect(await page.locator(".who summary").textContent()).toBe(`oidc:${name}`);
    const status = (path) =>
      page.evaluate(
        async (url) => (await fetch(url, { headers: { "X-Kapacitor-Page": "1" } })).status,
        path,
      );
    expect(await status("/kapacitor/v1/alerts/topics")).toBe(200);
    expect(await status("/kapacitor/v1/users")).toBe(isAdmin ? 200 : 403);
  });

  test("a subgroup with the name of a mapped group gives no access, and the page lists it", async () => {
    const page = await signIn("cem");
    expect(await page.getByRole("alert").textContent()).toContain("/eng/sre");
  });
});
