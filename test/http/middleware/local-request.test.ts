/** A request that a proxy on this machine passes on never has the rights of a local client. */

import { expect, test } from "bun:test";
import { UserService } from "#auth/user-service.ts";
import { createApp } from "../support/checked-app.ts";
import { fakeServices } from "../support/fake-services.ts";

/** The statuses of a made-up password without users, and of creating the first administrator. */
async function statuses(host: string, headers: Record<string, string>): Promise<number[]> {
  const root = `http://${host}/kapacitor/v1`;
  const services = fakeServices({ authEnabled: true });
  const list = new Request(`${root}/tasks`, {
    headers: { ...headers, Authorization: `Basic ${btoa("anybody:anything")}` },
  });
  const body = JSON.stringify({ name: "root", password: "p", type: "admin" });
  const create = new Request(`${root}/users`, { method: "POST", headers, body });
  const users = new UserService(services, 4);
  return [
    (await createApp(services).handle(list)).status,
    (await createApp({ ...services, users }).handle(create)).status,
  ];
}

test.each(["localhost:9092", "127.0.0.1", "127.0.1.1:9092", "[::1]:9092"])(
  "a direct request for %s is local",
  async (host) => expect(await statuses(host, {})).toEqual([200, 200]),
);

test.each([
  "kapacitor.example",
  "kapacitor",
  "192.0.2.7",
  "127.0.0.1.example",
  "localhost.example",
])("a request for %s is not local", async (host) =>
  expect(await statuses(host, {})).toEqual([401, 401]),
);

test.each([
  "Forwarded",
  "Via",
  "X-Forwarded-For",
  "X-Forwarded-Proto",
  "X-Forwarded-Host",
  "X-Real-IP",
  "X-Original-URI",
  "X-Envoy-External-Address",
  "CF-Connecting-IP",
  "True-Client-IP",
])("a request with the header %s is not local", async (name) => {
  expect(await statuses("localhost", { [name]: "x" })).toEqual([401, 401]);
});
