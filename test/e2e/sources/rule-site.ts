/** A daemon that runs the rules of one file, and the events that its handler got. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { backdateDeletions } from "#test/support/deletions.ts";

export interface RuleSite {
  readonly daemon: LoneDaemon;
  /** Writes a file of the load directory, or removes it, and lets the daemon read them. */
  change(files: Readonly<Record<string, string | undefined>>): void;
  /** Restarts the daemon as if the deletions so far were ten minutes old. */
  outwaitDeletions(): Promise<void>;
  /** The events of the handler of all rules, in order. */
  events(): readonly SentEvent[];
}

export interface SentEvent {
  readonly time: string;
  readonly level: string;
  readonly message: string;
  readonly data: { readonly series: readonly { readonly tags: Record<string, string> }[] };
}

export interface RuleSiteOptions {
  /** The URL of a Prometheus. */
  readonly url: string;
  readonly rules: string;
  /** More sections of the configuration. */
  readonly sections?: string;
  /** Collects cleanup functions. */
  readonly undo: (() => unknown)[];
}

/** The load directory has the rules, and a handler that writes all that they raise into a file. */
export async function ruleSite(options: RuleSiteOptions): Promise<RuleSite> {
  const { url, rules, undo } = options;
  const directory = mkdtempSync(join(tmpdir(), "rule-files-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  const log = join(directory, "events.log");
  const files = {
    "rules/test.yml": rules,
    "handlers/all.yaml": `topic: prometheus\nid: all\nkind: log\noptions: {path: ${log}}\n`,
  };
  const write = (changed: Readonly<Record<string, string | undefined>>): void => {
    for (const [name, text] of Object.entries(changed)) {
      const path = join(directory, "load", name);
      mkdirSync(dirname(path), { recursive: true });
      if (text === undefined) rmSync(path);
      else writeFileSync(path, text);
    }
  };
  write(files);
  const load = `[load]\n  enabled = true\n  dir = "${join(directory, "load")}"\n`;
  const sections = `[[prometheus]]\n  url = "${url}"\n${load}${options.sections ?? ""}`;
  const daemon = await startLone({ directory, sections });
  undo.push(() => daemon.close());
  const events = (): readonly SentEvent[] => {
    try {
      return readFileSync(log, "utf8")
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
    } catch {
      return [];
    }
  };
  const change: RuleSite["change"] = (changed) => {
    write(changed);
    daemon.hangUp();
  };
  const outwaitDeletions = async (): Promise<void> => {
    const start = await daemon.stop();
    backdateDeletions(directory);
    await start();
  };
  return { daemon, change, events, outwaitDeletions };
}
