/**
 * Prints the memory of two real members while 100 new pods a minute come and go. Half of the pods
 * live for 30 seconds, and the others for 5 minutes. The rules are edited every 10 minutes.
 *
 *   bun test/bench/pod-churn.ts [MINUTES]
 */

import { readFileSync } from "node:fs";
import { getJson, TestCluster } from "#scripts/lab/cluster-lab.ts";

const FLUSH_SECONDS = 10;
const PODS_PER_SECOND = 100 / 60;
const PIPELINES = [
  "|window().period(5m).every(1m)|mean('cpu').as('value')",
  "|derivative('bytes').nonNegative().as('value')",
  `|stateDuration(lambda: "cpu" > 90).as('value')`,
  `|eval(lambda: "cpu").as('value')`,
];

const cluster = await TestCluster.open({
  members: 2,
  alert: "",
  launch: () => ["env", "KAPACITOR_DEFAULTS=1.7", "KAPACITOR_HTTP_PPROF_ENABLED=true"],
});
const members = cluster.members.map(({ process }) => process);

async function send(url, method, body) {
  const response = await fetch(url, { method, body });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
}

async function defineRules(edit) {
  for (const [i, pipeline] of PIPELINES.entries()) {
    const script = `dbrp "k8s"."autogen"
stream|from().measurement('pod').groupBy(*)${pipeline}
|alert().crit(lambda: "value" > ${1_000 + edit}).stateChangesOnly().topic('t')`;
    const body = JSON.stringify({ id: `pods${i}`, script, status: "enabled" });
    const url = `${members[0].url}/kapacitor/v1/tasks`;
    if (edit === 0) await send(url, "POST", body);
    else {
      await send(`${url}/pods${i}`, "PATCH", JSON.stringify({ script, status: "disabled" }));
      await send(`${url}/pods${i}`, "PATCH", '{"status": "enabled"}');
    }
  }
}

function flush(second) {
  const lines = [];
  const newest = Math.floor(second * PODS_PER_SECOND);
  for (let pod = Math.max(0, newest - 500); pod <= newest; pod++) {
    if (pod % 2 === 0 && newest - pod > 50) continue;
    const cpu = pod % 200 === 1 && newest - pod < 100 ? 2_000 : pod % 50;
    for (const container of ["app", "proxy", "logs"])
      lines.push(
        `pod,container=${container},host=node${pod % 200},name=web-${pod} cpu=${cpu},bytes=${second}i ${Date.now()}`,
      );
  }
  return lines.join("\n");
}

async function report(minute) {
  const memory = members.map(({ pid }) =>
    Math.round(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1] / 1024),
  );
  const { stats } = await getJson(members[0], "tasks/pods1");
  const groups = Math.max(
    ...Object.values(stats["node-stats"]).map((one) => one.working_cardinality),
  );
  console.log(`minute ${minute}: ${memory.join(" and ")} MiB, ${groups} groups in one rule`);
}

try {
  console.log(members.map(({ url }) => url).join(" "));
  const startMs = Date.now();
  for (let second = 0; second <= 60 * Number(process.argv[2] ?? 120); second += FLUSH_SECONDS) {
    await Bun.sleep(Math.max(0, startMs + second * 1_000 - Date.now()));
    if (second % 300 === 0 && second > 0) await report(second / 60);
    if (second % 600 === 0) await defineRules(second / 600);
    const body = flush(second);
    for (const { url } of members)
      await send(`${url}/write?db=k8s&rp=autogen&precision=ms`, "POST", body);
  }
} finally {
  await cluster.close();
}
