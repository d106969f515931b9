/**
 * As a service of a booted systemd, on a host of its own: installed it runs, killed it comes back, and while another version takes
 * its place no alert is lost or sent twice. Root only.
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { printed } from "#test/docs/installs.ts";
import { until } from "#test/support/until.ts";
import { makeDeb } from "../../scripts/packages/deb.ts";
import { run } from "../../scripts/packages/run.ts";
import { describeAsRoot } from "./describe-as-root.ts";
import { FreshHost } from "./fresh-host.ts";
import { makeHere } from "./made.ts";

const work = mkdtempSync(join(tmpdir(), "kapacitor-service-"));

const TICK = `stream
    |from()
        .measurement('job')
        .groupBy('n')
    |alert()
        .id('{{ index .Tags "n" }}')
        .crit(lambda: TRUE)
        .stateChangesOnly()
        .log('/var/log/kapacitor/alerts.log')
`;

describeAsRoot("a service", "systemd-nspawn", () => {
  let host: FreshHost;

  beforeAll(async () => {
    const { deb = "" } = await makeHere(["deb"], join(work, "made"));
    host = new FreshHost(join(work, "host"), "bookworm-systemd");
    const root = join(work, "later");
    run(["dpkg-deb", "-x", deb, root]);
    const architecture = process.arch === "arm64" ? "arm64" : "x64";
    const later = { root, architecture, version: "99.0.0", folder: work, isQuick: true } as const;
    run(["mv", makeDeb(later), join(host.root, "root/later")]);
    host.fetch(deb);
    await host.boot();
  }, 900_000);
  afterAll(async () => {
    await host?.close();
    await rm(work, { recursive: true, force: true });
  });

  const state = (name: string): string =>
    host.type(`systemctl show kapacitor --value --property=${name}`).trim();
  const told = (): readonly string[] => {
    const path = join(host.root, "var/log/kapacitor/alerts.log");
    if (!existsSync(path)) return [];
    const lines = readFileSync(path, "utf8").trim().split("\n");
    return lines.map((line) => (JSON.parse(line) as { id: string }).id);
  };
  /** As senders do, it tries again until it is taken. */
  const write = async (n: number): Promise<void> => {
    const [, target = ""] = host.launch;
    const curl = ["curl", "-sf", "--data-binary", `job,n=${n} v=1 ${1_700_000_000 + n}000000000`];
    const words = ["nsenter", target, "--net", ...curl, "http://127.0.0.1:9092/write?db=d&rp=r"];
    while ((await Bun.spawn(words, { stdout: "ignore", stderr: "ignore" }).exited) !== 0)
      await Bun.sleep(20);
  };

  test("runs as soon as it is installed, as its own user, and watched", () => {
    host.type(printed("apt install"));
    expect(state("ActiveState")).toBe("active");
    expect(state("User")).toBe("kapacitor");
    expect(host.type(`stat -c %U /proc/${state("MainPID")}`)).toBe("kapacitor\n");
    expect(state("WatchdogUSec")).toBe("1min");
    expect(host.type("systemctl is-enabled kapacitor")).toBe("enabled\n");
    expect(host.type("systemctl --failed --no-legend")).not.toContain("kapacitor");
  });

  test("init fills in its configuration and starts it anew; it takes a HUP on a host without procps", () => {
    const before = state("MainPID");
    expect(host.type("kapacitord init")).toContain("\nthe kapacitor service is running\n");
    expect([state("ActiveState"), state("MainPID") === before]).toEqual(["active", false]);
    expect(host.type("dpkg -s procps || echo none")).toContain("none\n");
    host.type("systemctl reload kapacitor");
    expect(state("ActiveState")).toBe("active");
  });

  test("killed it comes back with what it knew", async () => {
    writeFileSync(join(host.root, "root/job.tick"), TICK);
    host.type("kapacitor define job -tick job.tick -dbrp d.r && kapacitor enable job");
    await write(0);
    await until("the alert", () => told().length === 1);
    const before = state("MainPID");
    host.type("systemctl kill --signal=KILL kapacitor");
    await until("another process", () => state("MainPID") !== before && state("MainPID") !== "0");
    await until("it is ready", () => state("ActiveState") === "active");
    await write(0);
    await write(1);
    await until("only the new one is told", () => told().at(-1) === "1" || told());
    expect(told()).toEqual(["0", "1"]);
  });

  test("root needs no credentials for the CLI, and other users are refused", () => {
    expect(host.type("kapacitor list tasks")).toMatch(/^job +stream +enabled/m);
    expect(host.type("kapacitorctl member list")).toContain("uninitialized");
    expect(host.type("runuser -u nobody -- kapacitor list tasks || echo refused")).toEndWith(
      "refused\n",
    );
  });

  test("a restart lets a program finish, and runs one that takes too long again", async () => {
    const log = (name: string) => {
      const path = join(host.root, "var/log/kapacitor", name);
      return existsSync(path) ? readFileSync(path, "utf8") : "";
    };
    const rule = (name: string, wait: string) => {
      const program = `cd /var/log/kapacitor; echo begun >> ${name}; ${wait}; echo sent >> ${name}`;
      const script = `stream|from().measurement('job')|alert().crit(lambda: TRUE).stateChangesOnly()
        .exec('sh', '-c', '${program}')`;
      writeFileSync(join(host.root, "root/exec.tick"), script);
      host.type(`kapacitor define ${name} -tick exec.tick -dbrp d.r && kapacitor enable ${name}`);
    };
    rule("slow", "sleep 12");
    rule("hung", "[ $(wc -l < hung) = 2 ] || sleep 600");
    await write(1);
    await until("both have begun", () => log("slow") !== "" && log("hung") !== "");
    host.type("systemctl restart kapacitor");
    await until("the retry", () => log("hung").includes("sent") || log("hung"));
    expect([log("slow"), log("hung")]).toEqual(["begun\nsent\n", "begun\nbegun\nsent\n"]);
    host.type("kapacitor delete tasks slow hung");
  });

  test("a run as root warns that it takes over the service's files", () => {
    host.type("systemctl stop kapacitor");
    const said = host.type("timeout 5 kapacitord || true");
    expect(said).toContain("warning: the server is running as root");
    host.type(/run: (chown .*)/.exec(said)[1]);
    host.type("systemctl start kapacitor");
    expect(state("ActiveState")).toBe("active");
  });

  test("further members run by their number, with directories of their own", () => {
    host.type("systemctl enable --now kapacitor@1 kapacitor@2");
    for (const member of [1, 2]) {
      const unit = `kapacitor@${member}`;
      expect(host.type(`systemctl is-active ${unit}`)).toBe("active\n");
      expect(existsSync(join(host.root, `var/lib/kapacitor/${member}/kapacitor.db`))).toBe(true);
    }
    host.type("systemctl disable --now kapacitor@1");
    expect(state("ActiveState")).toBe("active");
  });

  test("an upgrade loses no alert and sends none twice", async () => {
    const before = state("MainPID");
    let isOver = false;
    let last = 1;
    const writing = (async () => {
      while (!isOver) await write(++last);
    })();
    const upgrade = Bun.spawn(
      [
        ...host.launch,
        "sh",
        "-c",
        "cd /root && rm *.deb && mv later later.deb && apt install -y ./later.deb",
      ],
      { stdout: "ignore", stderr: "pipe" },
    );
    const [said, code] = await Promise.all([new Response(upgrade.stderr).text(), upgrade.exited]);
    expect([said, code]).toEqual([expect.any(String), 0]);
    const then = last;
    await until("it goes on", () => last > then + 5);
    isOver = true;
    await writing;
    const expected = Array.from({ length: last + 1 }, (_, n) => String(n));
    await until("all are told", () => new Set(told()).size === expected.length || told().length);
    expect(told().toSorted((a, b) => Number(a) - Number(b))).toEqual(expected);
    expect(host.type("dpkg -s kapacitor")).toContain("Version: 1:99.0.0\n");
    expect([state("ActiveState"), state("MainPID") === before]).toEqual(["active", false]);
  });

  test.each([
    ["disable", "disabled"],
    ["mask", "masked"],
  ])("after systemctl %s, an upgrade leaves the service %s and stopped", (command, expected) => {
    host.type(`systemctl ${command} --now kapacitor && dpkg -i later.deb`);
    expect([state("UnitFileState"), state("ActiveState")]).toEqual([expected, "inactive"]);
    host.type("systemctl unmask kapacitor && systemctl enable --now kapacitor");
  });

  test("removed it stops, and leaves its data", () => {
    host.type("apt remove kapacitor");
    const journal = host.type("journalctl --no-pager -n 80 -u kapacitor -u kapacitor@2");
    expect(state("ActiveState"), journal).toBe("inactive");
    expect(host.type("systemctl list-units --no-legend 'kapacitor*'"), journal).toBe("");
    expect(existsSync(join(host.root, "var/lib/kapacitor/kapacitor.db"))).toBe(true);
  });

  test("an installation after a removal enables and starts the service", () => {
    host.type("dpkg -i later.deb");
    expect([state("UnitFileState"), state("ActiveState")]).toEqual(["enabled", "active"]);
  });
});
