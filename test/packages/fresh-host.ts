/** Debian as it is right after its installation, in a folder; root only. Every host is a copy of one that is kept in the cache. */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { found, until } from "#test/support/until.ts";
import { run } from "../../scripts/packages/run.ts";

const CACHE = ".cache/packages";

/** The packages of a host beside Debian's smallest installation: another package manager, or a systemd that can boot. */
const FAMILIES = {
  bookworm: [],
  "bookworm-dnf": ["--include=dnf"],
  "bookworm-systemd": ["--include=systemd,systemd-sysv,dbus"],
} as const;
export type Family = keyof typeof FAMILIES;

function clean(family: Family): string {
  const path = join(CACHE, family);
  if (existsSync(path)) return path;
  mkdirSync(CACHE, { recursive: true });
  const half = `${path}.${process.pid}`;
  run(["debootstrap", "--variant=minbase", ...FAMILIES[family], "bookworm", half]);
  renameSync(half, path);
  return path;
}

export class FreshHost {
  readonly root: string;
  /** Words before a program that make it run there. */
  launch: readonly string[];
  #machine: Bun.Subprocess | undefined;

  constructor(root: string, family: Family = "bookworm") {
    this.root = root;
    this.launch = ["chroot", root];
    run(["cp", "-a", clean(family), root]);
    run(["mount", "--bind", "/proc", join(root, "proc")]);
  }

  /** Puts a file into root's home, where people keep what they have fetched. */
  fetch(path: string): void {
    run(["cp", path, join(this.root, "root/")]);
  }

  /** Runs a command line in root's home, answers yes to its question, and gives the output. */
  type(line: string): string {
    const typed = Bun.spawnSync([...this.launch, "sh", "-c", `cd /root && exec 2>&1; ${line}`], {
      env: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/root", LANG: "C.UTF-8" },
      stdin: Buffer.from("y\n"),
    });
    const said = typed.stdout.toString();
    if (!typed.success) throw new Error(`# ${line}\n${said}`);
    return said;
  }

  /** Starts systemd as its first process, in a network of its own. */
  async boot(): Promise<void> {
    // With the outer /proc, systemd mistakes a service for the outer process that has its PID.
    run(["umount", join(this.root, "proc")]);
    const words = ["--quiet", "--register=no", "--keep-unit", "--private-network", "--boot"];
    const machine = Bun.spawn(["systemd-nspawn", ...words, "-D", this.root], {
      stdin: "ignore",
      stdout: "ignore",
      stderr: "ignore",
    });
    this.#machine = machine;
    const first = await found("its first process", () => {
      if (machine.exitCode !== null) throw new Error("systemd-nspawn has ended");
      const children = readFileSync(`/proc/${machine.pid}/task/${machine.pid}/children`, "utf8");
      const isFirst = (pid: string): boolean =>
        existsSync(`/proc/${pid}/comm`) &&
        readFileSync(`/proc/${pid}/comm`, "utf8") === "systemd\n";
      return children.trim().split(" ").find(isFirst);
    });
    this.launch = ["nsenter", `--target=${first}`, "--mount", "--uts", "--ipc", "--net", "--pid"];
    await until("systemd has started all", () => {
      const state = Bun.spawnSync([...this.launch, "systemctl", "is-system-running"]);
      return /running|degraded/.test(state.stdout.toString()) || state.stdout.toString();
    });
  }

  /** Nothing of it is left. */
  async close(): Promise<void> {
    this.#machine?.kill("SIGTERM");
    await this.#machine?.exited;
    if (this.#machine === undefined) run(["umount", join(this.root, "proc")]);
    rmSync(this.root, { recursive: true, force: true });
  }
}
