/** The program on a machine that has never seen it, with all its defaults: ports, places, no configuration, then `init`. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { initJob } from "#test/packages/init-job.ts";
import { OwnNetwork, ownNetworkProblem } from "#test/support/own-network.ts";
import { until } from "#test/support/until.ts";
import { BINARY } from "../../scripts/lab/lab.ts";

const problem = ownNetworkProblem();

describe.skipIf(problem !== undefined)(`a first start ${problem ?? ""}`.trim(), () => {
  let network: OwnNetwork;
  let home = "";
  let stop: (() => Promise<void>) | undefined;

  beforeAll(async () => {
    network = await OwnNetwork.open();
  });
  afterEach(async () => {
    await stop?.();
    stop = undefined;
    rmSync(home, { recursive: true });
  });
  afterAll(() => network?.close());

  async function start(environment: Readonly<Record<string, string>>): Promise<string> {
    home = mkdtempSync(join(tmpdir(), "kapacitor-first-"));
    const work = join(home, "work");
    mkdirSync(work);
    const log = join(work, "log");
    const options = { cwd: work, env: { PATH: process.env["PATH"], HOME: home, ...environment } };
    const daemon = Bun.spawn([...network.launch, BINARY, "kapacitord"], {
      ...options,
      stdout: "ignore",
      stderr: Bun.file(log),
    });
    stop = async () => {
      daemon.kill("SIGTERM");
      await daemon.exited;
    };
    await until("the daemon answers", async () => {
      if (daemon.exitCode !== null) throw new Error(readFileSync(log, "utf8"));
      const ping = Bun.spawnSync([...network.launch, BINARY, "ping"], options);
      return ping.success || ping.stderr.toString();
    });
    await until("it has looked for an InfluxDB", () =>
      readFileSync(log, "utf8").includes("InfluxDB"),
    );
    return readFileSync(log, "utf8");
  }

  test("keeps its data below the user's home, and says once that there is no InfluxDB", async () => {
    const log = await start({});
    expect(readdirSync(join(home, ".kapacitor")).sort()).toContain("kapacitor.db");
    expect(log.split("\n").filter((line) => /8086|lvl=error/.test(line))).toEqual([
      expect.stringContaining("there is no InfluxDB at localhost:8086; "),
    ]);
  });

  test("keeps all its data in the directory that the environment names", async () => {
    await start({ KAPACITOR_DATA_DIR: "data" });
    expect(readdirSync(join(home, "work/data")).sort()).toEqual(
      expect.arrayContaining(["kapacitor.db", "replay", "server.id"]),
    );
    expect(existsSync(join(home, ".kapacitor"))).toBe(false);
  });

  test("begins with init, which tests who is notified; the first task then notifies him without a handler", async () => {
    home = mkdtempSync(join(tmpdir(), "kapacitor-first-"));
    const said = await initJob({ bin: resolve("dist"), home });
    expect(said).toMatch(/^open http:\/\/localhost:9092\/#sign-in\?secret=\S+ within ten minutes/m);
    expect(readFileSync(join(home, ".kapacitor/kapacitor.conf"), "utf8")).toContain("[[slack]]");
  });
});
