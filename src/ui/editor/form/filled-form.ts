/** Everything that a user enters in the rule form. */

import { parseLabels } from "#matchers/label-text.ts";
import type { FormValues } from "#rules/threshold/form.ts";

/** The condition for an expression that has its own comparison, such as `up == 0`. */
export const ANY_RESULT = "any result";

export interface NotificationValues {
  readonly severity: string;
  readonly labelText: string;
  readonly summary: string;
  readonly address: string;
}

export interface FilledForm {
  readonly isProm: boolean;
  /** The name of a Prometheus alerting rule. */
  readonly name: string;
  readonly values: FormValues;
  readonly notification: NotificationValues;
}

export const labelPairsOf = ({ labelText }: NotificationValues): readonly string[][] =>
  parseLabels(labelText).map((item) => item.split(/=(.*)/s));

export const labelsOf = (notification: NotificationValues): Record<string, string> =>
  Object.fromEntries(labelPairsOf(notification).filter(([, value]) => value));
