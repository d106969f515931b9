/** Lets the command line read Prometheus rule files without a server. */

import type { RuleSettings } from "#api/prometheus.ts";
import {
  type RuleFolder,
  readRuleFolder,
  type TextFile,
} from "#tasks/prometheus-rules/rule-tasks.ts";

export type ReadRules = (files: readonly TextFile[], settings?: RuleSettings) => RuleFolder;

export const readRules: ReadRules = readRuleFolder;
