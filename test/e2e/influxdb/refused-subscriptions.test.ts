/** An InfluxDB that refuses to manage subscriptions pages only those whose rules need its points. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const REFUSAL = "input:subscriptions:db";
const SCRIPT = "stream|from()|httpOut('last')";

test("a rule on the server's own statistics needs no subscription, but another rule does", async () => {
  const headers = { "X-Influxdb-Version": "1.8.10" };
  let refusals = 0;
  using influxdb = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch({ url }) {
      if (new URL(url).pathname === "/ping") return new Response(null, { status: 204, headers });
      refusals++;
      return Response.json({ error: "requires admin privilege" }, { status: 403, headers });
    },
  });
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-refused-"));
  const daemon = await startLone({
    directory,
    sections: `[alert]\ntrouble-after = "1s"\n[[influxdb]]\nenabled = true\nname = "db"
urls = ["${influxdb.url.origin}"]\nsubscriptions-sync-interval = "1s"`,
  });
  const api = `${daemon.url}/kapacitor/v1`;
  const define = async (id, db, script = SCRIPT) => {
    const task = { id, script, dbrps: [{ db, rp: "autogen" }], status: "enabled" };
    const response = await fetch(`${api}/tasks`, { method: "POST", body: JSON.stringify(task) });
    expect(await response.json()).toMatchObject({ error: "" });
  };
  const firing = async () => {
    const response = await fetch(`${api}/alerts/topics/kapacitor/events?min-level=WARNING`);
    return ((await response.json()).events ?? []).map(({ id }) => id);
  };
  try {
    await define("own", "_kapacitor");
    await until("a refusal", () => refusals > 0);
    // A health alert whose cause began later shows that the refusal's alert would be due.
    await define(
      "later",
      "d",
      "batch|query('SELECT v FROM d.autogen.m').cluster('db').period(1s).every(1s)",
    );
    await until("the later health alert", async () => (await firing()).length > 0, 180_000);
    expect(await firing()).not.toContain(REFUSAL);

    await define("hosts", "telegraf");
    await until("the refusal's alert", async () => (await firing()).includes(REFUSAL), 180_000);
  } finally {
    await daemon.close();
    rmSync(directory, { recursive: true, force: true });
  }
});
