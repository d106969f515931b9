/** The compiled program beside a name server that never answers, which only it asks. */

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { mustRun, until } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-lookups-"));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Names are always asked for at port 53, which takes an address that no other server has, and root. */
const SERVER = "127.0.0.153";
const NAMES = ["chat", "mail", "pager", "wall"].map((name) => `${name}.ops.example`);
const isRoot = process.getuid?.() === 0 && Bun.spawnSync(["unshare", "-m", "true"]).success;

test.skipIf(!isRoot)(
  "an alert is sent while the names of other receivers are looked up",
  async () => {
    const asked = new Set<string>();
    const names = await Bun.udpSocket({
      hostname: SERVER,
      port: 53,
      socket: {
        data(_, question) {
          const text = question.toString("latin1");
          for (const name of NAMES) {
            if (text.includes(name.split(".")[0] ?? "")) asked.add(name);
          }
        },
      },
    });
    const received: string[] = [];
    const receiver = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        received.push(await request.text());
        return new Response();
      },
    });
    const settings = join(scratch, "resolv.conf");
    writeFileSync(settings, `nameserver ${SERVER}\n`);
    const pipe = join(scratch, "pipe");
    mustHave(Bun.spawnSync(["mkfifo", pipe]).success);
    const script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"';
    const inside = ["unshare", "-m", "sh", "-c", script, settings];
    const lone = await startLone({ directory: join(scratch, "lone"), inside });
    try {
      const api = `${lone.url}/kapacitor/v1`;
      const handler = (topic: string, id: string, kind: string, options: object) =>
        fetch(`${api}/alerts/topics/${topic}/handlers`, {
          method: "POST",
          body: JSON.stringify({ id, kind, options }),
        }).then(({ ok }) => mustHave(ok));
      for (const name of NAMES) await handler("named", name, "post", { url: `http://${name}/` });
      await handler("named", "pipe", "log", { path: pipe });
      await handler("other", "near", "post", { url: `http://127.0.0.1:${receiver.port}/` });
      for (const topic of ["named", "other"]) {
        const path = join(scratch, `${topic}.tick`);
        writeFileSync(
          path,
          `stream|from().measurement('${topic}')|alert().crit(lambda: TRUE).topic('${topic}')`,
        );
        mustRun("kapacitor", "-url", lone.url, "define", topic, "-tick", path, "-dbrp", "d.r");
        mustRun("kapacitor", "-url", lone.url, "enable", topic);
      }
      const write = (body: string) =>
        fetch(`${lone.url}/kapacitor/v1/write?db=d&rp=r`, { method: "POST", body });
      expect((await write("named v=1 1")).status).toBe(204);
      await until("questions for all names", () => asked.size === NAMES.length);
      expect((await write("other v=1 1")).status).toBe(204);
      await until("the other alert", () => received.length === 1);
      // The audit log names each handler when it is created.
      const lines = lone
        .log()
        .split("\n")
        .filter((line) => !line.includes("service=audit"));
      expect(NAMES.filter((name) => lines.some((line) => line.includes(name)))).toEqual([]);
    } finally {
      await lone.close();
      await receiver.stop(true);
      names.close();
    }
  },
);

function mustHave(isSo: boolean): void {
  expect(isSo).toBe(true);
}
