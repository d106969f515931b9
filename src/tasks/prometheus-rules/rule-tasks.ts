/**
 * The tasks of a rule file: one per alerting rule, called after the file, the group and the rule.
 *
 * The file is part of the name because Prometheus runs rules of equal groups and names in different files side by side.
 */

import { errorMessage } from "#lib/errors.ts";
import { ID_LENGTH_MAX } from "../limits.ts";
import { type RuleFile, readRuleFile } from "./rule-file.ts";
import { scriptOfRule } from "./rule-script.ts";

export interface RuleTask {
  readonly id: string;
  readonly script: string;
}

export interface RuleTasks extends Pick<RuleFile, "recorded" | "notes"> {
  readonly tasks: readonly RuleTask[];
}

export interface TextFile {
  /** As messages name it. */
  readonly path: string;
  /** Its name without folder and ending. */
  readonly stem: string;
  readonly content: string;
}

/** The definitions in the files of a folder; a bad file keeps out no other. */
export interface RuleFolder {
  readonly tasks: readonly (RuleTask & Pick<TextFile, "path">)[];
  readonly errors: readonly string[];
  /** The rules that stay in Prometheus. */
  readonly notes: readonly string[];
}

/** Throws `Error` that names all mistakes. */
export function ruleTasksOf({ path, stem, content }: TextFile): RuleTasks {
  const { rules, recorded, notes } = readRuleFile(path, content);
  const taken = new Set<string>();
  const tasks = rules.map((rule) => {
    const parts = [stem, ...(rule.group === stem ? [] : [rule.group]), rule.name];
    const id = freeName(parts.map(idPart).join("."), taken);
    return { id, script: scriptOfRule(rule, stem) };
  });
  return { tasks, recorded, notes };
}

export function readRuleFolder(files: readonly TextFile[]): RuleFolder {
  const tasks = new Map<string, RuleFolder["tasks"][number]>();
  const errors: string[] = [];
  const notes: string[] = [];
  for (const file of files) {
    const { path } = file;
    try {
      const read = ruleTasksOf(file);
      const same = read.tasks.find(({ id }) => tasks.has(id));
      if (same !== undefined) {
        const other = tasks.get(same.id)?.path ?? "";
        throw new Error(
          `${path}: ${other} has a task ${same.id}, too; give one of the files another name`,
        );
      }
      for (const task of read.tasks) tasks.set(task.id, { ...task, path });
      notes.push(...read.notes);
      if (read.recorded.length > 0)
        notes.push(`${path}: recording rules stay in Prometheus: ${shown(read.recorded)}`);
    } catch (error) {
      errors.push(errorMessage(error));
    }
  }
  return { tasks: [...tasks.values()], errors, notes };
}

/** Names in a note; the rest is counted. */
const NAMED_MAX = 10;

function shown(names: readonly string[]): string {
  const more = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** IDs have letters, digits and a few signs; a dot stands between the parts. */
const idPart = (text: string): string => text.replaceAll(/[^-_\p{L}0-9]+/gu, "_");

/** Rules of a group may have one name, as a warning and a critical one often do. */
function freeName(wanted: string, taken: Set<string>): string {
  const short = wanted.slice(0, ID_LENGTH_MAX - 10);
  let name = short;
  for (let i = 2; taken.has(name); i++) name = `${short}-${i}`;
  taken.add(name);
  return name;
}
