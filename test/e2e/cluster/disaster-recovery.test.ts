/** Follows "Recover a whole cluster" in the manual. */

import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addAdmin, freePort, Member, runWhileServing } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";

const [RESTORE, SETTING, DOCTOR] =
  /### Recover a whole cluster.*?2\. .*?`(.*?)`.*?3\. .*?`(.*?)`.*?5\. .*?run `(.*?)`/s
    .exec(readFileSync("docs/operations.md", "utf8"))
    .slice(1);

const asEva = ({ url }) => ["-url", url.replace("://", "://eva:long-enough@")];

async function call({ url }, request, body, Authorization = `Basic ${btoa("eva:long-enough")}`) {
  const [method, path] = request.split(" ");
  const headers = { Authorization, "Content-Type": "application/json" };
  return (
    await fetch(`${url}/kapacitor/v1${path}`, { method, headers, body: JSON.stringify(body) })
  ).json();
}

test("the backup of a member that joined restores the cluster on new hosts", async () => {
  await using stack = new AsyncDisposableStack();
  const work = stack.adopt(mkdtempSync(join(tmpdir(), "kapacitor-recovery-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const backup = join(work, "kapacitor.backup");
  const install = async (hosts) => {
    const ports = [await freePort(hosts[0]), await freePort(hosts[0]), await freePort(hosts[0])];
    const cluster = `join = ${JSON.stringify(hosts)}\njoin-secret = "a secret of sufficient length"\nshare-by-default = true`;
    const options = {
      ports,
      cluster,
      http: "auth-enabled = true",
      config: "[auth]\nenabled = true",
    };
    const members = [];
    for (const host of hosts) {
      const member = await Member.create({
        ...options,
        name: host,
        host,
        directory: join(work, host),
      });
      members.push(stack.adopt(member, (one) => one.kill("SIGKILL")));
    }
    return { members, cluster };
  };
  const wipe = async (members) => {
    for (const member of members) {
      await member.kill("SIGKILL");
      for (const name of readdirSync(member.directory))
        if (name !== "kapacitor.conf") rmSync(join(member.directory, name), { recursive: true });
    }
  };

  const { members: old } = await install(["127.0.0.11", "127.0.0.12", "127.0.0.13"]);
  for (const { url } of old)
    await until("the member is ready", async () => (await fetch(`${url}/-/ready`)).ok);
  addAdmin(old[0].url, "eva", "long-enough");
  await until(
    "eva is replicated",
    async () => (await call(old[1], "GET /users/eva")).scope === "cluster",
  );
  const { token } = await call(old[1], "POST /tokens", { name: "ci", permissions: ["api"] });
  await call(old[1], "PUT /people/anna", { zone: "UTC" });
  await runWhileServing("kapacitor", ...asEva(old[1]), "user", "link", "eva", "anna");
  await call(old[1], "POST /tasks", {
    id: "cpu",
    script: 'dbrp "a"."b"\nstream|from()',
    status: "enabled",
  });
  await runWhileServing("kapacitor", ...asEva(old[1]), "backup", backup);
  await wipe(old);

  const { members, cluster } = await install(["127.0.0.21", "127.0.0.22", "127.0.0.23"]);
  await wipe(members);
  // The highest address would not create the cluster without the setting.
  const [a, b, restored] = members;
  await runWhileServing(
    ...RESTORE.replace("kapacitor.backup", backup).split(" "),
    "-config",
    restored.configPath,
  );
  restored.configure({ cluster: `${cluster}\n${SETTING}` });
  for (const member of [restored, a, b]) await member.start();
  restored.configure({ cluster });

  for (const member of members) {
    await until(
      "the token shows the task",
      async () =>
        (await call(member, "GET /tasks/cpu", undefined, `Bearer ${token}`)).executing === true,
    );
    await until(
      "eva is linked",
      async () => (await call(member, "GET /sessions")).person === "anna",
    );
    expect((await call(member, "GET /users/eva")).scope).toBe("cluster");
  }
  await until("doctor finds no problems", async () => {
    const text = await runWhileServing(...DOCTOR.split(" "), ...asEva(a)).catch(String);
    return /^3 members, 3 responded.*checks: health alerts notify nobody/.test(text) || text;
  });
  expect(await runWhileServing("kapacitor", ...asEva(b), "user", "accounts")).toMatch(
    /eva +anna +0 +1/,
  );
});
