/** Users who may only read see what tasks and handlers do, without the keys of their receivers. */

import { expect, test } from "bun:test";
import { administrator, type Permission } from "#auth/permissions.ts";
import { UserService } from "#auth/user-service.ts";
import { createApp } from "#http/app.ts";
import { scriptFor } from "#http/middleware/redact.ts";
import { fakeServices } from "../support/fake-services.ts";

const may = (...permissions: Permission[]) => ({ name: "rita", isAdmin: false, permissions });

test.each([
  ["|alert().slack().token('xoxb-1')", "|alert().slack().token('REDACTED')"],
  ["|alert().pagerDuty2().routingKey ( 'k' )", "|alert().pagerDuty2().routingKey ( 'REDACTED' )"],
  ["var apiKey = '''it's'''", "var apiKey = 'REDACTED'"],
  [".header('X-Auth-Token', 'it\\'s')", ".header('X-Auth-Token', 'REDACTED')"],
  [".header('Accept', 'text/x')", "same"],
  [
    ".post('https://h/{{ index .Tags \"a b\" }}?sig=k&a=b')",
    ".post('https://h/{{ index .Tags \"a b\" }}?sig=REDACTED&a=b')",
  ],
  [
    "// don't: .post('http://u:k@h/') or http://h/?token=k",
    "// don't: .post('http://u:REDACTED@h/') or http://h/?token=REDACTED",
  ],
  [
    ".exec('/bin/x', '--token', 'k', '--key=k', '-v')",
    ".exec('/bin/x', '--token', 'REDACTED', '--key=REDACTED', '-v')",
  ],
  [`.crit(lambda: "token" == 'a' AND "v" > 0)`, "same"],
  [".incidentKey('{{ .ID }}')", "same"],
])("%s is shown as %s", (script, shown) => {
  expect(scriptFor(may("read"), script)).toBe(shown === "same" ? script : shown);
  expect(scriptFor(may("api"), script)).toBe(script);
  expect(scriptFor(administrator("root"), script)).toBe(script);
});

test("long words take no time", () => {
  const script = `${"a.".repeat(500_000)} '${"b, ".repeat(300_000)}`;
  const start = performance.now();
  scriptFor(may("read"), script);
  expect(performance.now() - start).toBeLessThan(2000);
});

test("tasks, templates and handlers show keys to those who may change them, also right after others asked", async () => {
  const fakes = fakeServices({ authEnabled: true });
  const users = new UserService(fakes, 4);
  await users.create("root", { password: "p", type: "admin" });
  await users.create("rita", { password: "p", permissions: ["read"] });
  const app = createApp({ ...fakes, users });
  const ask = async (user: string, path: string, body?: unknown): Promise<string> => {
    const headers = { Authorization: `Basic ${btoa(`${user}:p`)}`, "Cache-Control": "max-age=1" };
    const init = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
    const request = new Request(`http://h/kapacitor/v1${path}`, { headers, ...init });
    const response = await app.handle(request);
    const text = await response.text();
    expect([path, response.status, text]).toEqual([path, 200, text]);
    return text;
  };
  const script =
    "dbrp \"d\".\"r\" var apiKey = 'k3y' stream|from()|alert().post('http://h/?token=k3y')";
  await ask("root", "/tasks", { id: "t", script, type: "stream" });
  await ask("root", "/templates", { id: "t", script, type: "stream" });
  const options = { url: "http://h/?token=k3y", headers: { Authorization: "k3y" } };
  await ask("root", "/alerts/topics/t/handlers", { id: "h", kind: "post", options });
  for (const path of [
    "/tasks",
    "/tasks/t",
    "/templates",
    "/templates/t",
    "/alerts/handlers",
    "/alerts/topics/t/handlers",
    "/alerts/topics/t/handlers/h",
  ]) {
    expect([path, await ask("root", path)]).toEqual([path, expect.stringContaining("k3y")]);
    expect([path, await ask("rita", path)]).toEqual([path, expect.not.stringContaining("k3y")]);
    expect(await ask("rita", path)).toContain("REDACTED");
  }
});
