/** Writes a ConfigMap or Secret volume with the layout and the steps of the kubelet. */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";

let versions = 0;

/** `afterSwap` runs while the visible links are still those of the previous version. */
export function writeVolume(directory, files, afterSwap = () => {}) {
  const version = `..2026_01_01_00_00_00.${++versions}`;
  mkdirSync(join(directory, version), { recursive: true });
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, version, name)), { recursive: true });
    writeFileSync(join(directory, version, name), content);
  }
  symlinkSync(version, join(directory, "..data_tmp"));
  renameSync(join(directory, "..data_tmp"), join(directory, "..data"));
  afterSwap();
  const visible = readdirSync(join(directory, version));
  for (const name of visible)
    if (!existsSync(join(directory, name)))
      symlinkSync(join("..data", name), join(directory, name));
  for (const name of readdirSync(directory))
    if (![version, "..data", ...visible].includes(name))
      rmSync(join(directory, name), { recursive: true });
}
