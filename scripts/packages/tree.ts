/** Creates the installed file tree that the deb, rpm, tar and image packages share. */

import { copyFileSync, cpSync, linkSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { COMMANDS } from "#cli/commands/registry.ts";
import { bashCompletion } from "#cli/completion/bash.ts";
import { fishCompletion } from "#cli/completion/fish.ts";
import { completionPrograms } from "#cli/completion/programs.ts";
import { zshCompletion } from "#cli/completion/zsh.ts";
import { initialConfig, PACKAGED } from "#cli/init/initial-config.ts";
import { printServiceUnit } from "#cli/process/service-unit.ts";
import { manPages } from "./man-pages.ts";

export const SOURCES = "scripts/packages";
export const PROGRAM = "/usr/bin/kapacitor";
const LINKS = ["kapacitord", "kapacitorctl"] as const;
const COMPLETIONS = "usr/share/bash-completion/completions";

/** The original `binary` is not moved. */
export async function layOut(root: string, binary: string, version: string): Promise<void> {
  const write = (path: string, text: string | Uint8Array): void => {
    const full = join(root, path);
    mkdirSync(dirname(full), { recursive: true });
    writeFileSync(full, text);
  };
  const link = (path: string, target: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    symlinkSync(target, join(root, path));
  };
  mkdirSync(join(root, "usr/bin"), { recursive: true });
  linkSync(binary, join(root, PROGRAM));
  for (const name of LINKS) link(`usr/bin/${name}`, "kapacitor");

  const unit = { program: PROGRAM, config: "/etc/kapacitor/kapacitor.conf", user: "kapacitor" };
  write("usr/lib/systemd/system/kapacitor.service", printServiceUnit(unit));
  const template = printServiceUnit({ ...unit, isTemplate: true });
  write("usr/lib/systemd/system/kapacitor@.service", template);
  write("usr/share/kapacitor/kapacitor.conf", initialConfig(PACKAGED));
  mkdirSync(join(root, "etc/logrotate.d"), { recursive: true });
  copyFileSync(join(SOURCES, "logrotate"), join(root, "etc/logrotate.d/kapacitor"));

  const programs = completionPrograms(COMMANDS);
  write(`${COMPLETIONS}/kapacitor`, bashCompletion(programs));
  for (const name of LINKS) link(`${COMPLETIONS}/${name}`, "kapacitor");
  write("usr/share/zsh/vendor-completions/_kapacitor", zshCompletion(programs));
  write("usr/share/fish/vendor_completions.d/kapacitor.fish", fishCompletion(programs));

  for (const { name, text } of await manPages(version)) {
    write(`usr/share/man/${name}.gz`, Bun.gzipSync(text, { level: 9 }));
  }
  mkdirSync(join(root, "usr/share/doc/kapacitor"), { recursive: true });
  cpSync("LICENSE", join(root, "usr/share/doc/kapacitor/copyright"));
}
