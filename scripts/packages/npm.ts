/**
 * Builds the npm package: one platform-independent bundle, which runs on the `bun` package that it
 * depends on.
 */

import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../../package.json" with { type: "json" };
import { bundle } from "../build.ts";
import { run } from "./run.ts";

export async function makeNpm(root: string, folder: string): Promise<string> {
  const { name, version, description, license, type, bin, dependencies } = manifest;
  mkdirSync(join(root, "scripts"), { recursive: true });
  await bundle(join(root, "lib"));
  for (const path of [
    "scripts/packages/launch",
    "scripts/packages/bunfig.toml",
    "README.md",
    "LICENSE",
  ])
    cpSync(path, join(root, path));
  const own = {
    name,
    version,
    description,
    license,
    type,
    bin,
    dependencies: { bun: dependencies.bun },
  };
  writeFileSync(join(root, "package.json"), `${JSON.stringify(own, undefined, 2)}\n`);
  run(["npm", "pack", "--silent", "--pack-destination", folder, root]);
  return join(folder, `${name}-${version}.tgz`);
}
