/** Compiles the binary for each architecture, with runtimes from npm. */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "../build.ts";
import { run } from "./run.ts";

export const ARCHITECTURES = ["x64", "arm64"] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

/** The name of each architecture in npm and in each package format. */
export const NAMES = {
  x64: { npm: "x64", deb: "amd64", rpm: "x86_64", oci: "amd64" },
  arm64: { npm: "aarch64", deb: "arm64", rpm: "aarch64", oci: "arm64" },
} as const;

const CACHE = ".cache/packages";

/** Compiles the program into `folder`. Source maps are left out: they are 4 MB of each download. */
export async function compile(
  architecture: Architecture,
  folder: string,
  isQuick: boolean,
): Promise<string> {
  const outfile = join(folder, `kapacitor-${architecture}`);
  const runtime = { target: `bun-linux-${architecture}`, path: runtimeOf(architecture) } as const;
  const isOwn = process.platform === "linux" && process.arch === architecture;
  await build({ outfile, isQuick, sourcemap: "none", ...(isOwn ? {} : { runtime }) });
  return outfile;
}

/** Returns the Bun runtime for an architecture. Each version is downloaded only once. */
function runtimeOf(architecture: Architecture): string {
  const name = `bun-linux-${NAMES[architecture].npm}`;
  const { version } = JSON.parse(readFileSync("node_modules/bun/package.json", "utf8")) as {
    version: string;
  };
  const path = join(CACHE, `${name}-${version}`);
  if (existsSync(path) || (process.platform === "linux" && process.arch === architecture))
    return path;
  mkdirSync(CACHE, { recursive: true });
  run(["npm", "pack", "--silent", `@oven/${name}@${version}`, "--pack-destination", CACHE]);
  const archive = join(CACHE, `oven-${name}-${version}.tgz`);
  run(["tar", "-xzf", archive, "-C", CACHE, "package/bin/bun"]);
  renameSync(join(CACHE, "package/bin/bun"), path);
  rmSync(archive);
  return path;
}
