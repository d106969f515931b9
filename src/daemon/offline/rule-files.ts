/** Prometheus' rule files for the command line, which reads them where no server does. */

import {
  type RuleFolder,
  readRuleFolder,
  type TextFile,
} from "#tasks/prometheus-rules/rule-tasks.ts";

export type ReadRules = (files: readonly TextFile[]) => RuleFolder;

export const readRules: ReadRules = readRuleFolder;
