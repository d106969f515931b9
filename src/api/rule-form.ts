/** The form for threshold rules. `POST /rule-form` turns it into a script or a Prometheus rule. */

import type { Static } from "@sinclair/typebox";
import { boolean, oneOf, string } from "./scalars.ts";
import { named, object, optional } from "./schema.ts";

export const FormValues = named("FormValues", {
  db: string(),
  rp: string(),
  measurement: string("For Prometheus, a metric or an expression."),
  field: string(),
  isRate: boolean("Compares the increase per second."),
  direction: string("`above`, `below`, or `any result` for an expression with a comparison."),
  limit: string("The threshold."),
  minutes: string("How long the condition must hold."),
  tag: string("The tag to group by, or `*` for each series."),
  except: string("Tags that `*` ignores, separated by commas."),
  missingData: oneOf(["keep", "fire", "resolve"]),
  filter: string("Matchers on tags, such as `host=~db.* cpu=cpu-total`."),
});
export type FormValues = Readonly<Static<typeof FormValues>>;

export const RuleForm = named("RuleForm", {
  isProm: boolean("The data comes from Prometheus."),
  name: string("The name of a Prometheus rule."),
  values: FormValues,
  notification: object({
    severity: string(),
    labelText: string("Labels, such as `service=shop env=prod`."),
    summary: string(),
    address: string("A topic, a webhook URL or an email address."),
  }),
  database: optional(string("The `[[prometheus]]` entry of a script.")),
  isFloat: optional(boolean("The message of a script rounds the value.")),
});
export type RuleForm = Static<typeof RuleForm>;
export type NotificationValues = RuleForm["notification"];
