import { expect, test } from "bun:test";
import { parseHostPort, splitAtPort } from "#lib/host-port.ts";

test.each([
  ["db:8086", "db", 8086],
  [":0", "", 0],
  ["[::1]:65535", "::1", 65_535],
])("parses %s", (text, host, port) => expect(parseHostPort(text)).toMatchObject({ host, port }));

test.each(["db", "db:", "db:http", "db:65536", "::1:80", "[::1]", "[a]]:80"])(
  "rejects %s",
  (text) => expect(parseHostPort(text)).toBeUndefined(),
);

test("splitAtPort does not validate the port", () => {
  expect(splitAtPort("db:http")).toMatchObject({ host: "db", port: "http", isWellFormed: true });
});
