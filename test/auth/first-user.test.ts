/** Bootstrapping the first administrator, and the supported ways to send credentials. */

import { expect, test } from "bun:test";
import { UserService } from "#auth/user-service.ts";
import { createApp, type Peer } from "#http/app.ts";
import { fakeServices } from "#test/http/support/fake-services.ts";

const USERS = "/kapacitor/v1/users";

function world() {
  const fakes = fakeServices({ authEnabled: true });
  const app = createApp({ ...fakes, users: new UserService(fakes, 4) });
  return async (method: string, path: string, given: { user?: string; body?: object } = {}) => {
    const { user, body } = given;
    const response = await app.handle(
      new Request(`http://localhost${path}`, {
        method,
        headers: user === undefined ? {} : { Authorization: `Basic ${btoa(user)}` },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      }),
    );
    const text = await response.text();
    return [response.status, text.startsWith("{") ? JSON.parse(text).error : text];
  };
}

const ROOT = { name: "root", password: "secret", type: "admin" };

test("with no administrator, only creating a user needs no credentials", async () => {
  const ask = world();
  const closed = [401, "unable to parse authentication credentials"];
  expect(await ask("GET", USERS)).toEqual(closed);
  expect(await ask("GET", "/kapacitor/v1/tasks")).toEqual(closed);
  expect(await ask("POST", "/write?db=d", { body: {} })).toEqual(closed);
  expect(await ask("POST", `${USERS}/x`)).toEqual(closed);
  expect(await ask("GET", "/kapacitor/v1/tasks", { user: "a:b" })).toEqual([
    401,
    "authorization failed",
  ]);
  expect(await ask("POST", USERS, { body: ROOT })).toEqual([200, undefined]);
  expect(await ask("POST", USERS, { body: { ...ROOT, name: "evil" } })).toEqual(closed);
  expect((await ask("GET", "/kapacitor/v1/tasks", { user: "root:secret" }))[0]).toBe(200);
  expect(await ask("DELETE", `${USERS}/root`, { user: "root:secret" })).toEqual([
    400,
    "the last admin cannot be deleted",
  ]);
});

test("credentials in the query take precedence", async () => {
  const ask = world();
  await ask("POST", USERS, { body: ROOT });
  expect((await ask("GET", "/kapacitor/v1/tasks?u=root&p=secret"))[0]).toBe(200);
  expect((await ask("GET", "/kapacitor/v1/tasks?u=root&p=wrong"))[1]).toBe("authorization failed");
  expect((await ask("GET", "/kapacitor/v1/tasks?u=root"))[1]).toBe(
    "unable to parse authentication credentials",
  );
});

test("an overloaded password check returns 503", async () => {
  const ask = world();
  await ask("POST", USERS, { body: ROOT });
  await ask("GET", "/kapacitor/v1/ping", { user: "root:first guess" });
  const guesses = Array.from({ length: 10 }, (_, i) =>
    ask("GET", "/kapacitor/v1/ping", { user: `root:guess${i}` }),
  );
  const outcomes = await Promise.all(guesses);
  expect(outcomes[0]).toEqual([401, "authorization failed"]);
  expect(outcomes.at(-1)).toEqual([503, "too many passwords are being verified, try again later"]);
});

test("the first administrator can be created only from the daemon's host", async () => {
  const services = fakeServices({ authEnabled: true });
  const app = createApp({ ...services, users: new UserService(services, 4) });
  const create = async (peer: Peer, headers: Record<string, string> = {}) => {
    const init = { method: "POST", headers, body: JSON.stringify(ROOT) };
    return (await app.handle(new Request(`http://localhost${USERS}`, init), peer)).status;
  };
  const keepOpen = (): void => {};
  expect(await create({ address: "10.0.0.66", isLocal: false, keepOpen })).toBe(401);
  const proxy: Peer = { address: "127.0.0.1", isLocal: true, keepOpen };
  expect(await create(proxy, { "X-Forwarded-For": "10.0.0.66" })).toBe(401);
  expect(await create(proxy)).toBe(200);
  const entry = services.logged.find(({ message }) =>
    message.includes("by an unauthenticated request"),
  );
  expect(entry?.fields).toMatchObject({ from: "127.0.0.1" });
});

test("without a user store, user names are trusted only from localhost and only without a stronger method", async () => {
  const peer = { address: "10.0.0.66", isLocal: false, keepOpen: () => {} };
  const ask = async (settings: object, path: string, from?: Peer) => {
    const app = createApp(fakeServices({ authEnabled: true, ...settings }));
    const init = path === "/write?db=d" ? { method: "POST", body: "cpu v=1" } : {};
    const headers = { Authorization: `Basic ${btoa("a:b")}` };
    return (await app.handle(new Request(`http://localhost${path}`, { headers, ...init }), from))
      .status;
  };
  const tasks = "/kapacitor/v1/tasks";
  expect(await ask({}, tasks)).toBe(200);
  expect(await ask({}, tasks, peer)).toBe(401);
  expect(await ask({}, "/write?db=d", peer)).toBe(204);
  expect(await ask({ sharedSecret: "s" }, tasks)).toBe(401);
  expect(await ask({ sharedSecret: "s" }, "/write?db=d", peer)).toBe(204);
});

test("without a user store, any local client that sends a user name is accepted", async () => {
  const app = createApp(fakeServices({ authEnabled: true }));
  const status = async (authorization: string) => {
    const headers = { Authorization: authorization };
    return (await app.handle(new Request(`http://localhost${USERS}x`, { headers }))).status;
  };
  for (const user of ["a:b", "~subscriber:anything"])
    expect(await status(`Basic ${btoa(user)}`)).toBe(404);
  expect(await status("Token x")).toBe(401);
  expect(await status("Bearer a b")).toBe(401);
});
