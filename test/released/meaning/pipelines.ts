/** What scripts do with `export`, `apply` and `doctor`, in directories that have other files too. */

import { until } from "#test/support/until.ts";
import type { Scenario, Session } from "./session.ts";

const TASK = `dbrp "telegraf"."autogen"\nstream|from().measurement('cpu').groupBy('host')|httpOut('o')`;
const ROUTES_API = "/kapacitor/v1/alerts/routes/file";

const OTHER_FILES = {
  "values.yaml": "replicaCount: 3",
  "kapacitor-helm.yaml": "replicaCount: 3\nimage: {tag: latest}",
  "kapacitor-test.yaml": "team: db\nsteps: [lint]",
  "team.yaml": "team: db",
  "alertmanagers.yml": "- targets: [localhost:9093]",
  "alertmanager-values.yaml": "route: {enabled: true}",
  ".gitlab-ci.yml": "stages: [deploy]",
  "README.md": "# Alerts",
  "tasks/README.md": "# Tasks",
  "charts/values.yaml": "replicaCount: 3",
};

const secretless = (name: string) =>
  `route: {receiver: ${name}}\nreceivers:\n  - {name: ${name}}\n`;
const hook = (s: Session, name: string) =>
  `  - {name: ${name}, webhook_configs: [{url: "${s.receiver}/${name}-secret"}]}\n`;

async function observeReceivers(s: Session, key: string, url: string): Promise<void> {
  const { receivers } = await (await fetch(url + ROUTES_API)).json();
  s.observer.result(key, receivers.map(({ name }) => name).join());
}

async function unrelatedFiles(s: Session): Promise<void> {
  await s.start();
  for (const [i, [name, text]] of Object.entries(OTHER_FILES).entries()) {
    await s.file(`alerts${i}/tasks/cpu.tick`, TASK);
    await s.file(`alerts${i}/${name}`, text);
    for (const command of ["vet", "apply -strict", "diff", "export"])
      await s.run(`${command} alerts${i}`, `${command} beside ${name}`);
  }
}

async function exportToGit(s: Session): Promise<void> {
  const { url } = await s.start();
  const applied = secretless("ops") + hook(s, "web");
  await s.file("git/tasks/cpu.tick", TASK);
  await s.file("git/alertmanager.yml", applied);
  await s.run("apply git");
  await s.run("export git", "export without changes");
  s.observer.result("the file is unchanged", (await s.read("git/alertmanager.yml")) === applied);

  await s.file("git/alertmanager.yml", applied + hook(s, "db"));
  await s.run("export git", "export over an unapplied receiver");
  await s.run("apply git", "apply the receiver");
  await observeReceivers(s, "receivers after an unapplied one", url);

  await s.file("git/alertmanager.yml", applied);
  await s.run("apply git", "apply before an edit");
  const { revision } = await (await s.request(ROUTES_API)).json();
  const values = { url: `${s.receiver}/edited-secret` };
  const edit = { action: "add-receiver", receiver: "edited", type: "webhook", values };
  await fetch(url + ROUTES_API, { method: "PATCH", body: JSON.stringify({ revision, edit }) });
  await s.run("export git", "export an edit");
  await s.run("apply git", "apply the edit");
  await observeReceivers(s, "receivers after an edit in the web UI", url);
}

async function exportToOtherServers(s: Session): Promise<void> {
  const [, production, fresh] = [await s.start(), await s.start(), await s.start()];
  await s.file("staging/tasks/cpu.tick", TASK);
  await s.file("staging/alertmanager.yml", secretless("staging"));
  await s.file("production/alertmanager.yml", secretless("production"));
  await s.run("apply staging");
  await s.run(`-url ${production.url} apply production`, "apply production");
  await s.run("export copy");
  await s.run("diff copy");
  for (const [name, { url }] of Object.entries({ production, fresh })) {
    await s.run(`-url ${url} apply -strict copy`, `apply the copy to ${name}`);
    await s.run(`-url ${url} show cpu`, `the task on ${name}`);
    await observeReceivers(s, `receivers of ${name}`, url);
  }
}

async function doctor(s: Session): Promise<void> {
  await s.start('[alert]\ntrouble-after = "1s"');
  await s.file("alerts/tasks/cpu.tick", TASK);
  await s.run("apply alerts");
  const observe = async (when: string) => {
    const { ok, problems } = JSON.parse(
      await s.run("kapacitorctl doctor -output json", `doctor ${when}`),
    );
    s.observer.result(`report ${when}`, { ok, problems: problems.length });
  };
  const now = Math.floor(Date.now() / 1000);
  await s.write(`cpu,host=a v=1 ${now}`);
  await observe("on a healthy server");
  await s.write(`cpu,host=b v=1 ${now + 3_600}`);
  await until("the health alert is listed", async () =>
    (await (await s.request("/kapacitor/v1/alerts/topics/kapacitor/events")).text()).includes(
      "future",
    ),
  );
  await observe("after a point from the future");
}

export const PIPELINES: Readonly<Record<string, Scenario>> = {
  "unrelated files": unrelatedFiles,
  "export to Git": exportToGit,
  "export to other servers": exportToOtherServers,
  doctor,
};
