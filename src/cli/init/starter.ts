/** Writes the rules of `init -starter`. */

import { existsSync, lchownSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { systemErrorText } from "#config/find-file.ts";
import { InitError } from "./receiver.ts";

interface StarterChoice {
  readonly hasTelegraf: boolean;
  /** The text of the rule file for Prometheus. */
  readonly ruleFile: string | undefined;
}

/** Throws `InitError`. Writes nothing if that would replace a file with other content. */
export async function writeStarter(
  directory: string,
  { hasTelegraf, ruleFile }: StarterChoice,
): Promise<void> {
  const { STARTER_FILES } = await import("#manual/starter.ts");
  const files = [...(hasTelegraf ? STARTER_FILES : [])].map(([name, text]) => ({
    path: join(directory, "tasks", name),
    text,
  }));
  if (ruleFile !== undefined)
    files.push({ path: join(directory, "rules", "starter.yml"), text: ruleFile });
  try {
    const own = files.find(
      ({ path, text }) => existsSync(path) && readFileSync(path, "utf8") !== text,
    );
    if (own !== undefined)
      throw new InitError(`${own.path} already exists; choose another directory for -starter`);
    for (const { path, text } of files)
      create(path, () => writeFileSync(path, text, { flag: "wx" }));
  } catch (error) {
    if (error instanceof InitError) throw error;
    throw new InitError(systemErrorText(error, directory, "write"));
  }
}

/** New entries get the owner of their parent, so that a user can edit them after `sudo`. */
function create(path: string, make: () => void): void {
  if (existsSync(path)) return;
  const parent = dirname(path);
  if (parent !== path) create(parent, () => mkdirSync(parent));
  make();
  const { uid, gid } = statSync(parent);
  if (process.getuid?.() === 0) lchownSync(path, uid, gid);
}
