/**
 * The main job after two commands: the program is installed, `kapacitord init` is typed, and the first task notifies somebody,
 * once, although its topic has a handler for the same webhook.
 * In a network of its own, since all ports are the usual ones.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { OwnNetwork } from "#test/support/own-network.ts";
import { until } from "#test/support/until.ts";

const TICK = `dbrp "telegraf"."autogen"
stream|from().measurement('cpu')|alert().id('cpu').crit(lambda: "usage" > 90).topic('cpu')`;

const HANDLER = `topic: cpu
id: ops
kind: slack`;

/** Keeps what it takes in a file. */
const RECEIVER = `const { port } = Bun.serve({ port: 0, hostname: "127.0.0.1", async fetch(request) {
  if (request.url.endsWith("/refused")) return new Response("no such hook", { status: 404 });
  require("node:fs").appendFileSync(process.argv[1], await request.text());
  return new Response("ok");
} });
console.log(port);`;

export interface InitJob {
  /** Words before each program: another root. */
  readonly launch?: readonly string[];
  /** Where the programs are, as `launch` sees it. */
  readonly bin: string;
  /** An empty folder, the home of who types, and its name as `launch` sees it. */
  readonly home: string;
  readonly seenHome?: string;
}

/** Gives what `init` said. */
export async function initJob({
  launch = [],
  bin,
  home,
  seenHome = home,
}: InitJob): Promise<string> {
  mkdirSync(home, { recursive: true });
  const network = await OwnNetwork.open();
  const env = { PATH: `${bin}:/usr/sbin:/usr/bin:/sbin:/bin`, HOME: seenHome };
  const type = (program: string, ...words: string[]) => {
    const line = [...network.launch, ...launch, `${bin}/${program}`, ...words];
    const ran = Bun.spawnSync(line, { cwd: home, env });
    return { code: ran.exitCode, said: `${ran.stdout}${ran.stderr}` };
  };
  const must = (program: string, ...words: string[]): string => {
    const { code, said } = type(program, ...words);
    if (code !== 0) throw new Error(`${program} ${words.join(" ")}: ${code}\n${said}`);
    return said;
  };
  const taken = join(home, "taken");
  const receiver = Bun.spawn([...network.launch, process.execPath, "-e", RECEIVER, taken], {
    stdout: "pipe",
  });
  let daemon = 0;
  try {
    const first = await receiver.stdout.getReader().read();
    const url = `slack=http://127.0.0.1:${new TextDecoder().decode(first.value).trim()}`;
    const wrong = type("kapacitord", "init", "-notify", `${url}/refused`);
    if (wrong.code === 0 || !wrong.said.includes("nothing was written"))
      throw new Error(wrong.said);
    const said = must("kapacitord", "init", "-notify", `${url}/taken`);
    daemon = Number(/as process (\d+)/.exec(said)?.[1] ?? 0);
    writeFileSync(join(home, "cpu.tick"), TICK);
    must("kapacitor", "define", "first", "-tick", join(seenHome, "cpu.tick"));
    must("kapacitor", "enable", "first");
    writeFileSync(join(home, "ops.yaml"), HANDLER);
    must("kapacitor", "define-topic-handler", join(seenHome, "ops.yaml"));
    for (const [usage, level] of [
      [95, "CRITICAL"],
      [5, "OK"],
    ]) {
      const write = ["-sf", "http://localhost:9092/write?db=telegraf", "--data-binary"];
      const line = [...network.launch, "curl", ...write, `cpu usage=${usage}`];
      const { exitCode } = Bun.spawnSync(line);
      if (exitCode !== 0) throw new Error(`the write failed: ${exitCode}`);
      await until("the alert", () => readFileSync(taken, "utf8").includes(`cpu is ${level}`));
    }
    const critical = readFileSync(taken, "utf8").match(/"fallback":"cpu is CRITICAL"/g);
    if (critical?.length !== 1) throw new Error(`the alert came ${critical?.length} times`);
    return said;
  } finally {
    receiver.kill();
    if (daemon !== 0) process.kill(daemon);
    await until("the daemon has ended", () => daemon === 0 || !existsSync(`/proc/${daemon}`));
    await network.close();
  }
}
