import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { PLANTED_SECRET } from "#scripts/lab/daemon-log.ts";
import { addAdmin, BINARY } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";

const TEAMS = ["web", "db"];
const folder = mkdtempSync(join(tmpdir(), "kapacitor-teams-"));
const sent = [];
let isDown = true;
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  routes: {
    "/api/v1/query": () => {
      const result = isDown ? [{ metric: { host: "p" }, value: [Date.now() / 1000, "0"] }] : [];
      return Response.json({ status: "success", data: { resultType: "vector", result } });
    },
    "/hook/:team/*": async (request) => {
      for (const { labels, status } of (await request.json()).alerts)
        sent.push(`${request.params.team} ${labels.team} ${labels.host} ${status}`);
      return new Response();
    },
  },
});
const logins = { admin: "admin:long-enough" };
let cluster: TestCluster;

const call = (who, method, path, body, member = 0) =>
  fetch(`${cluster.at(member).process.url}/kapacitor/v1${path}`, {
    method,
    headers: { Authorization: `Basic ${btoa(logins[who])}` },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });

async function run(who, command, member = 0) {
  const url = cluster.at(member).process.url.replace("//", `//${logins[who]}@`);
  const { stderr, stdout } = await Bun.$`${BINARY} -url ${url} ${command.split(" ")}`
    .cwd(folder)
    .quiet()
    .nothrow();
  return `${stdout}${stderr}`;
}

/** Both teams use the same receiver name, alert IDs and Prometheus rule. */
async function writeFiles(team, version) {
  const files = {
    "kapacitor-team.yaml": `team: ${team}`,
    "alertmanager.yml": `# ${version}
route: {receiver: chat, group_by: [host], group_wait: 0s, group_interval: 1s}
receivers: [{name: chat, webhook_configs: [{url: "${server.url}hook/${team}/${PLANTED_SECRET}"}]}]`,
    [`tasks/${team}.tick`]: `// ${version}
dbrp "telegraf"."autogen"
stream|from().groupBy('host')|default().tag('team', 'db')|alert().crit(lambda: "v" > 2)`,
    [`rules/${team}.yml`]:
      "groups: [{name: g, interval: 1s, rules: [{alert: Down, expr: up == 0}]}]",
  };
  for (const [name, text] of Object.entries(files)) await Bun.write(join(folder, team, name), text);
}

async function restart(member, launch = []) {
  const { process } = cluster.at(member);
  await process.kill("SIGTERM");
  process.launch = ["env", "KAPACITOR_HTTP_AUTH_ENABLED=true", ...launch];
  await process.start();
  await until("readiness", async () => (await fetch(`${process.url}/-/ready`)).ok);
}

beforeAll(async () => {
  const sections = `[auth]\nenabled = true\n[[prometheus]]\nname = "p"\nurl = "${server.url}"`;
  cluster = await TestCluster.open({ alert: 'route-topics = ["*"]', sections });
  addAdmin(cluster.at(0).process.url, "admin", "long-enough");
  for (const member of [0, 1, 2]) await restart(member);
  for (const name of TEAMS) {
    const created = await call("admin", "POST", "/tokens", { name, permissions: [`team:${name}`] });
    logins[name] = `token:${(await created.json()).token}`;
  }
});

afterAll(async () => {
  await cluster?.close();
  await server.stop(true);
  rmSync(folder, { recursive: true });
});

test("two teams prune at once and across a rolling restart, and each gets only its own alerts", async () => {
  const applyBoth = (version) =>
    Promise.all(
      TEAMS.map(async (team, i) => {
        await writeFiles(team, version);
        const output = await run(team, `apply ${team} -prune`, (version + i) % 3);
        expect(output).toMatch(new RegExp(`^(created|changed) task ${team}$`, "m"));
        expect(output).not.toContain("deleted");
      }),
    );
  const write = (level, second) =>
    Promise.all(
      [0, 1, 2].map((i) =>
        call("admin", "POST", "/write?db=telegraf&rp=autogen", point("s", level, second), i),
      ),
    );
  const each = (status) =>
    ["db db p", "db db s", "web web p", "web web s"].map((one) => `${one} ${status}`);

  await applyBoth(0);
  await write("CRITICAL", 0);
  await until("the alerts", () => sent.length >= 4 || sent);
  for (const member of [0, 1, 2]) await Promise.all([restart(member), applyBoth(member + 1)]);

  const listed = await run("web", "alert list -team db");
  expect([listed.includes(" db/"), listed.includes(" web/")]).toEqual([true, false]);
  expect(await run("web", "apply db")).toContain("limited to team web");
  expect(await run("web", "export -team db stolen")).toContain("limited to team web");
  await Bun.write(join(folder, "web/tasks/db.tick"), Bun.file(join(folder, "web/tasks/web.tick")));
  expect(await run("web", "apply web")).toContain("task db belongs to team db");
  expect(await run("web", "apply web -take-over")).toContain('needs the permission "api"');
  for (const command of ["disable db", "silence add -for 1h team=db", "route clear"])
    expect(await run("web", command)).toContain("privilege");
  const program = {
    id: "a",
    zone: "UTC",
    ways: [{ kind: "exec", options: { prog: "/bin/true" } }],
  };
  const state = { team: "web", definitions: [{ kind: "person", path: "a", body: program }] };
  expect((await call("web", "POST", "/definitions/apply", state)).status).toBe(403);
  expect(sent.splice(0).sort()).toEqual(each("firing"));

  // The rule's series disappears while no member runs.
  for (const { process } of cluster.members) await process.kill("SIGTERM");
  isDown = false;
  await Promise.all([0, 1, 2].map((member) => restart(member)));
  await write("OK", 1);
  await until("the recoveries", () => sent.length >= 4 || sent);
  expect(sent.sort()).toEqual(each("resolved"));
});

test("of three edits of one revision on three members, one is saved and survives a restart", async () => {
  const path = "/alerts/routes/file";
  const read = async (member) =>
    (await call("web", "GET", `${path}?team=web`, undefined, member)).json();
  const { revision } = await read(0);
  const statuses = await Promise.all(
    [0, 1, 2].map(async (member) => {
      const edit = { action: "add-receiver", receiver: `r${member}` };
      return (await call("web", "PATCH", path, { team: "web", revision, edit }, member)).status;
    }),
  );
  expect(statuses.toSorted()).toEqual([204, 409, 409]);
  await restart(1);
  for (const member of [0, 1, 2])
    expect((await read(member)).receivers.at(-1).name).toBe(`r${statuses.indexOf(204)}`);
});

test("an edit on one member is exported from a second, and applied with its secret on a third", async () => {
  expect(await run("web", "diff web/alertmanager.yml", 2)).toContain("in the web UI by");
  await run("web", "export -team web -only alertmanager exported", 1);
  const file = Bun.file(join(folder, "exported/alertmanager.yml"));
  const text = await file.text();
  expect(text).not.toContain(PLANTED_SECRET);
  await restart(2);
  await file.write(`${text}# Reviewed.\n`);
  expect(await run("web", "apply -strict-all exported", 2)).toBe(
    "changed alertmanager configuration\n",
  );
  expect(await run("web", "apply exported", 0)).toBe("no differences\n");
});
