/** The compiled command line where it goes on for a while: logs until Ctrl-C, and progress on a terminal. */

import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, Member, mustRun, until, write } from "../../scripts/lab/lab.ts";
import { cleanUp, openDirectory, undo } from "./influxdb/influx-lab.ts";

afterEach(cleanUp);

async function open(): Promise<{ readonly member: Member; readonly directory: string }> {
  const directory = openDirectory();
  const member = await Member.create({ name: "one", host: "127.0.0.1", directory });
  undo.push(() => member.kill("SIGKILL"));
  const tick = join(directory, "t.tick");
  writeFileSync(tick, `dbrp "telegraf"."autogen"\nstream|from().measurement('cpu')|log()\n`);
  mustRun("kapacitor", "-url", member.url, "define", "t", "-tick", tick);
  mustRun("kapacitor", "-url", member.url, "enable", "t");
  return { member, directory };
}

/** A running command line and what it has printed so far. */
function spawn(words: readonly string[]) {
  const child = Bun.spawn([BINARY, ...words], { stdout: "pipe", stderr: "pipe", stdin: "ignore" });
  undo.push(() => child.kill("SIGKILL"));
  const printed = { out: "", err: "" };
  const follow = async (stream: ReadableStream<Uint8Array>, name: "out" | "err") => {
    const decoder = new TextDecoder();
    for await (const part of stream) printed[name] += decoder.decode(part, { stream: true });
  };
  const ended = Promise.all([follow(child.stdout, "out"), follow(child.stderr, "err")]);
  return { child, printed, ended };
}

test.each<[string[]]>([[["watch", "t", "node=log2"]], [["logs", "task=t", "lvl=info+"]]])(
  "%j prints entries as they come and ends well by Ctrl-C",
  async (words) => {
    const { member } = await open();
    const { child, printed, ended } = spawn(["kapacitor", "-url", member.url, ...words]);
    await until("entries", async () => {
      await write(member.url, "cpu v=1 1000\n");
      return printed.out.includes("\n");
    });
    const [line] = printed.out.split("\n");
    expect(line).toMatch(
      /^ts=\S+ lvl=info msg=\S+ service=kapacitor task_master=main task=t node=log2 /,
    );
    child.kill("SIGINT");
    await ended;
    expect([await child.exited, printed.err]).toEqual([0, ""]);
  },
);

test("watch prints JSON when asked, one object a line", async () => {
  const { member } = await open();
  const words = ["kapacitor", "-url", member.url, "-output", "json", "watch", "t"];
  const { child, printed, ended } = spawn(words);
  await until("entries", async () => {
    await write(member.url, "cpu v=1 1000\n");
    return printed.out.includes("\n");
  });
  expect(JSON.parse(printed.out.split("\n")[0] ?? "")).toMatchObject({ task: "t", node: "log2" });
  child.kill("SIGINT");
  await ended;
  expect(await child.exited).toBe(0);
});

test("a recording that waits shows its progress on a terminal, and takes it away", async () => {
  const { member } = await open();
  let screen = "";
  const decoder = new TextDecoder();
  const words = ["record", "stream", "-task", "t", "-duration", "1s", "-recording-id", "rs"];
  const child = Bun.spawn([BINARY, "kapacitor", "-url", member.url, ...words], {
    terminal: {
      cols: 100,
      rows: 24,
      data: (_terminal, bytes) => {
        screen += decoder.decode(bytes, { stream: true });
      },
    },
  });
  undo.push(() => child.kill("SIGKILL"));
  await until("progress", () => screen.includes("Recording rs  0%"));
  await write(member.url, `cpu v=1 ${Date.now() + 60_000}000000\n`);
  expect(await child.exited).toBe(0);
  await until("the ID", () => screen.endsWith("\r\u001b[Krs\r\n"));
});

test("show says why a task gets nothing", async () => {
  const { member } = await open();
  const shown = () => mustRun("kapacitor", "-url", member.url, "show", "t");
  expect(shown()).toContain('\nNo data: no points of "cpu" have come\n');
  const wrong = `${member.url}/write?db=telegraf&rp=month`;
  expect((await fetch(wrong, { method: "POST", body: "cpu v=1 1000\n" })).status).toBe(204);
  expect(shown()).toContain('\nNo data: points of "cpu" come to "telegraf"."month", and');
  await write(member.url, "cpu v=1 1000\n");
  expect(shown()).not.toContain("No data");
});

test("init on a terminal uses pasted answers", async () => {
  const home = mkdtempSync(join(tmpdir(), "kapacitor-init-"));
  undo.push(() => rmSync(home, { recursive: true }));
  const path = join(home, "k.conf");
  let screen = "";
  const args = ["kapacitord", "init", "-no-start", "-no-test", "-config", path];
  const child = Bun.spawn([BINARY, ...args], {
    terminal: {
      data: (_terminal, bytes) => {
        screen += Buffer.from(bytes).toString();
      },
    },
  });
  undo.push(() => child.kill("SIGKILL"));
  for (const [question, reply] of [
    ["set up later", "https://ntfy.sh/pasted"],
    ["InfluxDB 1.x", ""],
    ["other hosts", "yes"],
  ]) {
    await until(question, () => screen.includes(question));
    child.terminal.write(`${reply}\r`);
  }
  expect(await child.exited).toBe(0);
  expect(readFileSync(path, "utf8")).toMatch(/bind-address = ":9092".*topic = "pasted"/s);
});
