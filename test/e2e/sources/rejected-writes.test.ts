/** The compiled daemon reports the senders whose writes it rejects. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

test("invalid lines over HTTP and UDP raise one health alert, which resolves when they stop", async () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-rejected-"));
  const port = await freePort("127.0.0.1");
  const daemon = await startLone({
    directory,
    sections: `[alert]\ntrouble-after = "1s"\nnotify-all-health-alerts = true
[[udp]]\nenabled = true\nbind-address = "127.0.0.1:${port}"\ndatabase = "db"`,
  });
  const socket = await Bun.udpSocket({});
  const firing = async () => {
    const response = await fetch(`${daemon.url}/kapacitor/v1/alerts/topics/kapacitor/events`);
    const { events = [] } = await response.json();
    return events.filter(({ id, state }) => id.startsWith("input:") && state.level !== "OK");
  };
  try {
    const body = "cpu,host=a v=1\ncpu,host=a v=";
    await until("the health alert", async () => {
      await fetch(`${daemon.url}/write?db=db`, { method: "POST", body });
      socket.send(body, port, "127.0.0.1");
      return (await firing()).length > 0;
    });
    const alerts = await firing();
    expect(alerts).toMatchObject([{ id: "input:rejected:invalid", state: { level: "WARNING" } }]);
    expect(alerts[0].state.message).toMatch(/from (.*, )?127\.0\.0\.1\b/);
    expect(alerts[0].state.message).toContain(`the input udp 127.0.0.1:${port}`);
    await until("its recovery", async () => (await firing()).length === 0);
  } finally {
    socket.close();
    await daemon.close();
    rmSync(directory, { recursive: true, force: true });
  }
});
