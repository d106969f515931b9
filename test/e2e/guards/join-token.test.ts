/** A member joins with a token; a wrong token and a missing one have different errors. */

import { afterEach, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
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

test("without authentication, only a new server or a former member joins without a token", async () => {
  const load = openDirectory();
  mkdirSync(`${load}/tasks`);
  const script = 'dbrp "db"."rp"\nstream|from()|alert().crit(lambda: TRUE)';
  writeFileSync(`${load}/tasks/loaded.tick`, script);
  const launch = ["env", "KAPACITOR_LOAD_ENABLED=true", `KAPACITOR_LOAD_DIR=${load}`];
  const [first, fresh, defined, configured] = await Promise.all(
    ["first", "fresh", "defined", "configured"].map((name) =>
      Member.create({ name, host: "127.0.0.1", directory: openDirectory(), launch }),
    ),
  );
  undo.push(() =>
    Promise.all([first, fresh, defined, configured].map((one) => one.kill("SIGKILL"))),
  );
  mustRun("kapacitor", "-url", defined.url, "define", "own", "-tick", `${load}/tasks/loaded.tick`);
  mustRun("kapacitor", "-url", configured.url, "config", "set", "ntfy", "token=secret");
  const member = (...words) => cli("kapacitorctl", "member", ...words, "-url", first.url);

  expect(mustRun("kapacitor", "-url", fresh.url, "list", "tasks")).toContain("loaded");
  expect(member("add", fresh.rpcAddress).code).toBe(0);
  for (const used of [defined, configured])
    expect(member("add", used.rpcAddress).stderr).toContain("member token");
  const token = mustRun("kapacitorctl", "member", "token", "-url", defined.url).trim();
  expect(member("add", defined.rpcAddress, "-token", token).code).toBe(0);
  expect(member("remove", defined.rpcAddress, "-force").code).toBe(0);
  expect(member("add", defined.rpcAddress).code).toBe(0);
});
