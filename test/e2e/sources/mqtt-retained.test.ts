/** A real broker repeats its retained messages when the server restarts. */

import { expect, test } from "bun:test";
import { connectAsync } from "mqtt";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { mosquittoMissing, startMosquitto } from "#test/support/mqtt/mosquitto.ts";
import { until } from "#test/support/until.ts";

test.skipIf(mosquittoMissing() !== undefined)(
  "after a restart, a retained event notifies only for the rule that had not seen it",
  async () => {
    const got = [];
    using receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        got.push((await request.json()).id);
        return new Response();
      },
    });
    await using stack = new AsyncDisposableStack();
    const broker = stack.adopt(await startMosquitto(), (one) => one.close());
    const sections = `[[mqtt-input]]\nenabled = true\nurl = "${broker.url}"\ntopics = ["doors/+"]\nformat = "json"\nretention-policy = "autogen"`;
    const cluster = stack.adopt(await TestCluster.open({ members: 1, sections }), (one) =>
      one.close(),
    );
    const sensor = stack.adopt(await connectAsync(broker.url), (one) => one.endAsync());
    const { process } = cluster.at(0);
    const define = (id) => {
      const script = `dbrp "mqtt"."autogen"\nstream|from().groupBy('topic')|alert().id('${id} {{ .Name }}').crit(lambda: "forced").post('${receiver.url}')`;
      const body = JSON.stringify({ id, script, status: "enabled" });
      return fetch(`${process.url}/kapacitor/v1/tasks`, { method: "POST", body });
    };
    const force = async (door) => {
      await sensor.publishAsync(`doors/${door}`, '{"forced": true}', { retain: true, qos: 1 });
      await until(door, () => got.includes(`old ${door}`));
    };
    await define("old");
    await force("cellar");
    await define("new");
    await process.kill("SIGTERM");
    await process.start();
    await force("garage");
    await until("the new rule", () => got.includes("new garage") && got.includes("new cellar"));
    expect(got.sort()).toEqual(["new cellar", "new garage", "old cellar", "old garage"]);
  },
);
