/** A real InfluxDB stops while the hosts that write to it are healthy. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { influxdMissing, startInfluxd } from "#scripts/lab/influxd.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const OUTAGE = "input:influxdb:main";

test.skipIf(influxdMissing() !== undefined)(
  "each receiver of the held rules gets one alert about InfluxDB, and then the host that stays silent",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-outage-"));
    const received = { pager: [], chat: [] };
    const hook = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        const { id, level } = await request.json();
        received[new URL(request.url).pathname.slice(1)].push(`${level} ${id}`);
        return new Response();
      },
    });
    const influxd = await startInfluxd();
    await influxd.query("CREATE DATABASE d");
    const daemon = await startLone({
      directory,
      sections: `[[influxdb]]\nenabled = true\nname = "main"\nurls = ["${influxd.url}"]\nkapacitor-hostname = "127.0.0.1"`,
    });
    let hosts = ["a", "b", "stops"];
    const agents = setInterval(() => {
      influxd.write("d", hosts.map((host) => `m,host=${host} v=1`).join("\n")).catch(() => {});
    }, 500);
    const api = `${daemon.url}/kapacitor/v1`;
    const define = async (id: string, ...receivers: string[]) => {
      const posts = receivers.map((name) => `.post('${hook.url}${name}')`).join("");
      const script = `stream|from().measurement('m').groupBy('host')|deadman(0.0, 5s)
        .id('${id} {{ index .Tags "host" }}').stateChangesOnly()${posts}`;
      const task = { id, script, status: "enabled", dbrps: [{ db: "d", rp: "autogen" }] };
      const response = await fetch(`${api}/tasks`, { method: "POST", body: JSON.stringify(task) });
      expect(response.status).toBe(200);
    };
    const got = (line: string) =>
      until(line, () => Object.values(received).every((all) => all.includes(line)), 120_000);
    const points = async (id: string) =>
      (await (await fetch(`${api}/tasks/${id}`)).json()).stats["node-stats"].from1.collected;
    try {
      await until("the subscription", async () =>
        JSON.stringify(await influxd.query("SHOW SUBSCRIPTIONS")).includes(`:${daemon.port}`),
      );
      await define("one", "pager");
      await define("two", "pager", "chat");
      await until("points arrive", async () => (await points("two")) > 6);
      hosts = ["a", "b"];
      await got("CRITICAL two stops");
      await influxd.kill();
      await got(`CRITICAL ${OUTAGE}`);
      hosts = ["a"];
      await influxd.restart();
      await got("CRITICAL two b");
      await got(`OK ${OUTAGE}`);
      const ofRule = (id: string) => [`CRITICAL ${id} b`, `CRITICAL ${id} stops`];
      const outage = [`CRITICAL ${OUTAGE}`, `OK ${OUTAGE}`];
      expect(received.chat.toSorted()).toEqual([...outage, ...ofRule("two")].sort());
      expect(received.pager.toSorted()).toEqual(
        [...outage, ...ofRule("one"), ...ofRule("two")].sort(),
      );
    } finally {
      clearInterval(agents);
      await Promise.all([daemon.close(), influxd.close(), hook.stop(true)]);
      rmSync(directory, { recursive: true, force: true });
    }
  },
);
