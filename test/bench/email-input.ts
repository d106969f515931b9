/** Measures the binary while it receives 1,000 emails of 100 KB: `bun test/bench/email-input.ts`. */

import { readFileSync } from "node:fs";
import { createTransport } from "nodemailer";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { freePort, mustRun } from "#scripts/lab/lab.ts";

const fill = (line) => line.repeat(100_000 / line.length);
const BODIES = {
  text: { text: fill("Jan 2 03:00:01 db1 backup: copied /var/lib/data/file\n") },
  html: {
    html: `<table>${fill('<tr><td style="color:red">Größe</td><td>/var/lib/data/file</td></tr>\n')}</table>`,
  },
  attachment: {
    text: "See the log.",
    attachments: [{ filename: "log.zip", content: Buffer.alloc(74_000) }],
  },
};

for (const [name, body] of Object.entries(BODIES)) {
  const port = await freePort("127.0.0.1");
  const sections = `[auth]\nenabled = true\n[email-input]\nenabled = true\nbind-address = "127.0.0.1:${port}"`;
  const cluster = await TestCluster.open({ members: 1, sections });
  const transport = createTransport({ host: "127.0.0.1", port, pool: true, maxConnections: 10 });
  try {
    const { pid, url } = cluster.at(0).process;
    const token = mustRun(
      "kapacitor",
      "-url",
      url,
      "token",
      "create",
      "bench",
      "-permissions",
      "email",
    ).trim();
    const read = (file) => readFileSync(`/proc/${pid}/${file}`, "utf8");
    const cpuSeconds = () =>
      read("stat")
        .split(" ")
        .slice(13, 15)
        .reduce((sum, ticks) => sum + ticks / 100, 0);
    const mib = (key) => Number.parseInt(read("status").split(`${key}:`)[1], 10) / 1024;
    const [cpu, memory] = [cpuSeconds(), mib("VmRSS")];
    const send = (_, i) =>
      transport.sendMail({
        from: "cron@example.com",
        to: `${token}@example.com`,
        subject: `Backup ${i} failed`,
        ...body,
      });
    await Promise.all(Array.from({ length: 1000 }, send));
    console.log(
      `${name}: ${(cpuSeconds() - cpu).toFixed(1)} CPU-seconds, ${Math.round(mib("VmHWM") - memory)} MiB of extra memory at the peak`,
    );
  } finally {
    transport.close();
    await cluster.close();
  }
}
