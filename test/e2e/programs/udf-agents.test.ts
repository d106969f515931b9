/** The example UDFs of InfluxData Kapacitor, with its agents for Go and Python. */

import { afterEach, describe, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#scripts/lab/lab.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram, programPath } from "#scripts/lab/real-server.ts";
import { cleanUp, undo } from "../influxdb/influx-lab.ts";

afterEach(cleanUp);

/** Each point that leaves `nodes` is sent to the webhook, with `message` as its text. */
async function open(functionKeys, nodes, message) {
  const sections = `[udf.functions.example]\n${functionKeys}\ntimeout = "20s"`;
  const server = await TestCluster.open({ members: 1, sections });
  undo.push(() => server.close());
  const script = `dbrp "telegraf"."autogen"
stream|from().measurement('cpu').groupBy('host')${nodes}
    |alert().crit(lambda: TRUE).message('${message}').topic('t')`;
  const body = JSON.stringify({ id: "udf", script, status: "enabled" });
  const url = `${server.at(0).process.url}/kapacitor/v1/tasks`;
  expect(await (await fetch(url, { method: "POST", body })).json()).toMatchObject({
    executing: true,
  });
  let second = 1_700_000_000;
  return {
    member: server.at(0).process,
    write: (...lines) =>
      server.write(lines.map((line) => `${line} ${second++}000000000`).join("\n")),
    async messages(count) {
      const { received } = server.webhook;
      await until(`${count} messages`, () => received.length >= count || received);
      return received.map(({ message }) => message);
    },
  };
}

const usage = (...values) => values.map((value) => `cpu,host=a usage=${value}`);

for (const [language, suffix] of [
  ["Go", ""],
  ["Python", ".py"],
]) {
  const [average, outliers] = [`moving_avg${suffix}`, `outliers${suffix}`];
  const missing = missingProgram(average) ?? missingProgram(outliers);

  describe.skipIf(missing !== undefined)(`the ${language} agent`, () => {
    test("computes a moving average, and keeps its state through a restart", async () => {
      const site = await open(
        `prog = "${programPath(average)}"`,
        "@example().field('usage').size(3).as('mean')",
        '{{ index .Fields "mean" }}',
      );
      await site.write(...usage(3, 6, 9));
      expect(await site.messages(3)).toEqual(["3", "4.5", "6"]);
      await site.member.kill("SIGTERM");
      await site.member.start();
      await site.write(...usage(12));
      expect((await site.messages(4)).at(-1)).toBe("9");
    });

    test("finds the outlier of a batch", async () => {
      const site = await open(
        `prog = "${programPath(outliers)}"`,
        "|window().periodCount(11).everyCount(11)@example().field('usage').scale(1.5)",
        '{{ index .Fields "usage" }}',
      );
      await site.write(...usage(10, 11, 12, 10, 99, 11, 12, 10, 11, 12, 10));
      expect(await site.messages(1)).toEqual(["99"]);
    });
  });
}

test.skipIf(missingProgram("mirror") !== undefined)(
  "an agent on a socket returns fields of every type, and is reconnected after a crash",
  async () => {
    const mirror = new RealProcess("mirror");
    undo.push(() => mirror.close());
    const socket = mirror.path("socket");
    await mirror.start({ args: ["-socket", socket], isUp: () => existsSync(socket) });
    const site = await open(`socket = "${socket}"`, "@example()", "{{ .Fields }}");
    await site.write('cpu,host=a b=true,f=1.5,i=9007199254740993i,s="größe"');
    expect(await site.messages(1)).toEqual(["map[b:true f:1.5 i:9007199254740993 s:größe]"]);
    await mirror.stop();
    await Bun.file(socket).delete();
    await mirror.start();
    await until(
      "the task is connected again",
      () => mirror.log().split("Starting agent").length > 3 || mirror.log(),
    );
    await site.write("cpu,host=a f=2");
    expect((await site.messages(2))[1]).toBe("map[f:2]");
  },
);
