/**
 * The programs in the deb and npm packages do the main job, each from an empty folder. `hosts.test.ts` installs every kind of
 * package as the manual says.
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { ownNetworkProblem } from "#test/support/own-network.ts";
import manifest from "../../package.json" with { type: "json" };
import { writeContents } from "../../scripts/packages/contents.ts";
import { run } from "../../scripts/packages/run.ts";
import { initJob } from "./init-job.ts";
import { makeHere } from "./made.ts";
import { mainJob } from "./main-job.ts";

const work = mkdtempSync(join(tmpdir(), "kapacitor-packages-"));
let made: Readonly<Record<string, string>> = {};

beforeAll(async () => {
  made = await makeHere(["npm", "deb"], join(work, "made"));
}, 600_000);

afterAll(() => rmSync(work, { recursive: true, force: true }));

const packageOf = (kind: string): string => made[kind] ?? "";

test("the deb package has everything a host needs, and does the main job", async () => {
  const root = join(work, "deb");
  run(["dpkg-deb", "-x", packageOf("deb"), root]);
  const paths = run(["find", root, "!", "-type", "d", "-printf", "/%P %l\n"]).trim().split("\n");
  expect(paths.map((path) => path.trim()).sort()).toEqual([
    "/etc/logrotate.d/kapacitor",
    "/usr/bin/kapacitor",
    "/usr/bin/kapacitorctl kapacitor",
    "/usr/bin/kapacitord kapacitor",
    "/usr/lib/systemd/system/kapacitor.service",
    "/usr/lib/systemd/system/kapacitor@.service",
    "/usr/share/bash-completion/completions/kapacitor",
    "/usr/share/bash-completion/completions/kapacitorctl kapacitor",
    "/usr/share/bash-completion/completions/kapacitord kapacitor",
    "/usr/share/doc/kapacitor/copyright",
    "/usr/share/fish/vendor_completions.d/kapacitor.fish",
    "/usr/share/kapacitor/kapacitor.conf",
    "/usr/share/man/man1/kapacitor.1.gz",
    "/usr/share/man/man1/kapacitorctl.1.gz",
    "/usr/share/man/man8/kapacitord.8.gz",
    "/usr/share/zsh/vendor-completions/_kapacitor",
  ]);
  expect(await mainJob({ bin: join(root, "usr/bin"), folder: join(work, "deb-job") })).toBe(
    "CRITICAL",
  );
});

test("what cannot be made is named before anything begins, with the package that it wants", () => {
  const bin = join(work, "without-rpm");
  mkdirSync(bin);
  const { exitCode, stderr } = Bun.spawnSync([process.execPath, "scripts/package.ts", "rpm"], {
    env: { ...process.env, PATH: bin },
  });
  const said = "rpm is left out: rpmbuild is missing; on Debian: apt install rpm\n";
  expect([exitCode, stderr.toString()]).toEqual([1, said]);
});

test("the list of contents has what is inside, the web pages' packages too, and no tools", () => {
  const contents = JSON.parse(readFileSync(writeContents(work), "utf8")) as {
    readonly packages: readonly { readonly name: string; readonly versionInfo: string }[];
  };
  const { elysia, bun, preact } = manifest.dependencies;
  const versions = new Map(contents.packages.map((one) => [one.name, one.versionInfo]));
  expect(Object.fromEntries(versions)).toMatchObject({ elysia, bun, preact });
  expect(versions.has("typescript")).toBe(false);
});

test("systemd understands the units, also that of further members", () => {
  const root = join(work, "units");
  run(["dpkg-deb", "-x", packageOf("deb"), root]);
  const units = ["kapacitor.service", "kapacitor@.service"].map((name) => {
    const unit = readFileSync(join(root, "usr/lib/systemd/system", name), "utf8");
    const path = join(work, name);
    writeFileSync(path, unit.replaceAll("/usr/bin/", `${root}/usr/bin/`));
    return path;
  });
  expect(readFileSync(units[1] ?? "", "utf8")).toContain(" -instance %i ");
  if (Bun.which("systemd-analyze") === null) return;
  const { exitCode, stderr } = Bun.spawnSync(["systemd-analyze", "verify", ...units]);
  // It also reports on other units of the host.
  const about = stderr
    .toString()
    .split("\n")
    .filter((line) => line.includes("kapacitor"));
  expect([exitCode, about]).toEqual([0, []]);
});

test("the npm package does the main job beside the runtime that npm puts there", async () => {
  const modules = join(work, "npm/node_modules");
  mkdirSync(join(modules, ".bin"), { recursive: true });
  run(["tar", "-xzf", packageOf("npm"), "-C", modules]);
  cpSync(join(modules, "package"), join(modules, "kapacitor"), { recursive: true });
  symlinkSync(resolve("node_modules/bun"), join(modules, "bun"));
  for (const [name, path] of Object.entries(manifest.bin)) {
    symlinkSync(join("../kapacitor", path), join(modules, ".bin", name));
  }
  const bin = join(modules, ".bin");
  expect(await mainJob({ bin, folder: join(work, "npm-job") })).toBe("CRITICAL");
  if (ownNetworkProblem() === undefined) await initJob({ bin, home: join(work, "npm-home") });
  expect(run([join(bin, "kapacitorctl"), "-version"])).toContain(` ${manifest.version} `);
});
