/** The manual's recipe for OpenTelemetry, with a real Telegraf. */

import { afterEach, expect, test } from "bun:test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { freePort, until } from "#scripts/lab/lab.ts";
import { startTelegraf, telegrafMissing } from "#scripts/lab/real-telegraf.ts";
import { cleanUp, undo } from "../influxdb/influx-lab.ts";

afterEach(cleanUp);

const script = `dbrp "telegraf"."autogen"
stream|from().measurement('queue_length').groupBy('host')|alert().crit(lambda: "gauge" > 5).topic('t')`;

/** A length-delimited protobuf field of under 128 bytes. */
function field(number, ...parts) {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.from([(number << 3) | 2, bytes.length, ...bytes]);
}

/** Sends `queue_length{host="web1"} 9` over gRPC. */
async function exportGauge(address) {
  const fixed64 = (number, array) => [(number << 3) | 1, ...new Uint8Array(array.buffer)];
  const point = field(
    1,
    fixed64(3, BigUint64Array.of(BigInt(Date.now()) * 1_000_000n)),
    fixed64(4, Float64Array.of(9)),
    field(7, field(1, "host"), field(2, field(1, "web1"))),
  );
  const message = field(1, field(2, field(2, field(1, "queue_length"), field(5, point))));
  const session = connect(`http://${address}`);
  await once(session, "connect");
  const request = session.request({
    ":method": "POST",
    ":path": "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
    "content-type": "application/grpc",
  });
  request.end(Buffer.from([0, 0, 0, 0, message.length, ...message]));
  await once(request.resume(), "end");
  session.close();
  return true;
}

test.skipIf(telegrafMissing() !== undefined)(
  "an OTLP gauge raises an alert through Telegraf",
  async () => {
    const server = await TestCluster.open({ members: 1 });
    undo.push(() => server.close());
    const { url } = server.at(0).process;
    await fetch(`${url}/kapacitor/v1/tasks`, {
      method: "POST",
      body: JSON.stringify({ id: "queue", script, status: "enabled" }),
    });
    const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
    const [recipe] = /\[\[inputs\.opentelemetry[^`]+/.exec(
      readFileSync("docs/data-sources.md", "utf8"),
    );
    const telegraf = await startTelegraf(
      recipe.replace("localhost:4317", address).replace("http://kapacitor:9092", url),
    );
    undo.push(() => telegraf.close());
    await until("the export", () => exportGauge(address).catch(() => false));
    const events = async () => (await fetch(`${url}/kapacitor/v1/alerts/topics/t/events`)).text();
    await until("the alert", async () => (await events()).includes("queue_length"));
    expect(await events()).toContain("queue_length:host=web1 is CRITICAL");
  },
);
