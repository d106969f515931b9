/** Two members that do not see each other, while a third one sees both, are one alert about alerting itself. */

import { afterAll, expect, test } from "bun:test";
import { TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";
import { NetLab, netLabProblem } from "../../../scripts/lab/net-lab.ts";

let lab: NetLab | undefined;
let cluster: TestCluster | undefined;
const received: string[] = [];
let receiver: Bun.Server<undefined> | undefined;

afterAll(async () => {
  await cluster?.close();
  await receiver?.stop(true);
  await lab?.close();
});

test.skipIf(netLabProblem() !== undefined)(
  "a cut between two members is reported once",
  async () => {
    lab = await NetLab.open(3);
    receiver = Bun.serve({
      port: 0,
      hostname: lab.gateway,
      async fetch(request) {
        const { id, level } = (await request.json()) as Readonly<Record<string, string>>;
        received.push(`${id} ${level}`);
        return new Response();
      },
    });
    cluster = await TestCluster.open({ lab, alert: `redundancy = 2\n  trouble-after = "5s"` });
    const { url } = cluster.at(0).process;
    const options = { url: `http://${lab.gateway}:${receiver.port}/` };
    await fetch(`${url}/kapacitor/v1/alerts/topics/kapacitor/handlers`, {
      method: "POST",
      body: JSON.stringify({ id: "ops", kind: "post", options }),
    });
    lab.cut([0], [1]);
    const pairs = [0, 1].map((place) => `${lab?.host(place)}:9092`);
    const names = [pairs, pairs.toReversed()].map((pair) => `member:${pair.join(",")}`);
    const isPair = (text: string): boolean => names.some((name) => text.startsWith(name));
    await until("the alert", () => received.some(isPair) || received);
    lab.heal();
    await until(
      "its end",
      () => received.some((one) => isPair(one) && one.endsWith(" OK")) || received,
    );
    expect(received.filter(isPair).map((one) => one.split(" ")[1])).toEqual(["CRITICAL", "OK"]);
  },
);
