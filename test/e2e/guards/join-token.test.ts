/** A member joins with a token; a wrong token and a missing one have different errors. */

import { afterEach, expect, test } from "bun:test";
import { cli, Member, mustRun } from "../../../scripts/lab/lab.ts";
import { cleanUp, openDirectory, undo } from "../influxdb/influx-lab.ts";

afterEach(cleanUp);

const WITH_USERS = ["env", "KAPACITOR_HTTP_AUTH_ENABLED=true", "KAPACITOR_AUTH_ENABLED=true"];

test("a member joins with its token alone, and a wrong token is distinguished from none", async () => {
  const [first, second] = await Promise.all(
    ["one", "two"].map((name) =>
      Member.create({ name, host: "127.0.0.1", directory: openDirectory(), launch: WITH_USERS }),
    ),
  );
  if (first === undefined || second === undefined) throw new Error("no members");
  undo.push(() => Promise.all([first.kill("SIGKILL"), second.kill("SIGKILL")]));
  const urls = [first, second].map(({ url }) => {
    mustRun("kapacitor", "-url", url, "user", "add", "eva", "-admin", "-password", "long-enough");
    return url.replace("//", "//eva:long-enough@");
  });
  const [at = "", joining = ""] = urls;
  const add = (...token: string[]) =>
    cli("kapacitorctl", "member", "add", "-url", at, `127.0.0.1:${second.rpcPort}`, ...token);
  expect(add().stderr).toContain("joins only with a token");
  expect(add("-token", "wrong").stderr).toContain("the token was rejected");
  const token = mustRun("kapacitorctl", "member", "token", "-url", joining).trim();
  expect(add("-token", token).code).toBe(0);
});
