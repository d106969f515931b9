/** Devices report their status as text, through a real broker. */

import { expect, test } from "bun:test";
import { connectAsync } from "mqtt";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { mosquittoMissing, startMosquitto } from "#test/support/mqtt/mosquitto.ts";
import { until } from "#test/support/until.ts";

test.skipIf(mosquittoMissing() !== undefined)(
  "a last will raises an alert with format = text only, and a disabled entry keeps its client ID free",
  async () => {
    const got = [];
    using receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        const { id, level } = await request.json();
        got.push(`${id} ${level}`);
        return new Response();
      },
    });
    await using stack = new AsyncDisposableStack();
    const broker = stack.adopt(await startMosquitto(), (one) => one.close());
    const entry = (format, enabled = true) =>
      `[[mqtt-input]]\nenabled = ${enabled}\nurl = "${broker.url}"\ntopics = ["+/LWT"]\nformat = "${format}"\nretention-policy = "autogen"`;
    const sections = [entry("influx", false), entry("json"), entry("text")].join("\n");
    const cluster = stack.adopt(await TestCluster.open({ members: 1, sections }), (one) =>
      one.close(),
    );
    const script = `dbrp "mqtt"."autogen"\nstream|from().groupBy('topic')|alert().crit(lambda: "value" == 'Offline').post('${receiver.url}')`;
    const body = JSON.stringify({ id: "status", script, status: "enabled" });
    await fetch(`${cluster.at(0).process.url}/kapacitor/v1/tasks`, { method: "POST", body });
    const subscribed = () => broker.logLines(/Sending SUBACK/).map((line) => line.at(-1));
    await until("both are subscribed", () => subscribed().length === 2);
    expect(subscribed().sort()).toEqual(["1", "2"]);

    const will = { topic: "pump/LWT", payload: Buffer.from("Offline"), qos: 1 };
    await (await connectAsync(broker.url, { will })).endAsync(true);
    await until("the alert", () => got.length > 0);
    const device = stack.adopt(await connectAsync(broker.url), (one) => one.endAsync());
    for (const status of ["", "Offline\n", "Online"])
      await device.publishAsync("pump/LWT", status, { qos: 1 });
    await until("the recovery", () => got.at(-1).endsWith("OK"));
    expect(got).toEqual(
      ["CRITICAL", "CRITICAL", "OK"].map((level) => `LWT:topic=pump/LWT ${level}`),
    );
  },
);
