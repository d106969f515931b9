/** Converts one Grafana rule to an alerting rule, and its `noDataState` to a second one. */

import type { RuleKeys } from "#api/rule-files.ts";
import { parsePrometheusDuration } from "#lib/duration.ts";
import { propertyAt, textAt } from "#lib/formats/json-access.ts";
import {
  type GrafanaQuery,
  Inconvertible,
  type QueryContext,
  queryOfRule,
} from "./grafana-query.ts";
import { convertTemplate, usesValueText, withoutVariables } from "./grafana-texts.ts";

type Texts = Readonly<Record<string, string>>;

export interface ConvertedRule {
  readonly query: GrafanaQuery;
  readonly rules: readonly RuleKeys[];
  /** How the rules behave differently than in Grafana. */
  readonly differences: readonly string[];
}

const ON_ERROR = "a failing query keeps the alerts as they are and raises a health alert";

/** Throws `Inconvertible`. All scalars of `rule` are strings. */
export function convertRule(rule: unknown, folder: string, context: QueryContext): ConvertedRule {
  if (/^true$/i.test(textAt(rule, "isPaused"))) throw new Inconvertible("it is paused");
  if (propertyAt(rule, "record")) throw new Inconvertible("it is a recording rule");
  const alert = withoutVariables(textAt(rule, "title"), "its title");
  if (alert === "") throw new Inconvertible("it has no title");
  const query = queryOfRule(rule, context);
  const differences = [...query.differences, ...settingDifferences(rule)];
  const textsOf = (key: string, kind: string, read: typeof withoutVariables): Texts =>
    Object.fromEntries(
      Object.entries(propertyAt(rule, key) || {}).map(([name, written]) => {
        const what = `its ${kind} ${name}`;
        if (typeof written !== "string") throw new Inconvertible(`${what} is not a string`);
        const text = read(written, what);
        if (usesValueText(text))
          differences.push(`$value in ${what} is a number, not Grafana's list of values`);
        return [name, convertTemplate(text, what, query.templateValues)];
      }),
    );
  const labels = {
    ...(folder !== "" && { grafana_folder: withoutVariables(folder, "its folder") }),
    ...textsOf("labels", "label", withoutVariables),
  };
  const annotations = textsOf("annotations", "annotation", (text) => text);
  const pending = durationOf(rule, "for");
  const keep = durationOf(rule, "keepFiringFor") ?? durationOf(rule, "keep_firing_for");
  const main = {
    alert,
    expr: query.expr,
    ...(pending && { for: pending }),
    ...(keep && { keep_firing_for: keep }),
    labels,
    annotations,
  };
  return { query, rules: withNoDataState(main, textAt(rule, "noDataState"), query), differences };
}

function settingDifferences(rule: unknown): readonly string[] {
  const onError = textAt(rule, "execErrState") || "Alerting";
  const receiver = textAt(propertyAt(rule, "notification_settings"), "receiver");
  const evaluations = Number(textAt(rule, "missing_series_evals_to_resolve"));
  return [
    ...(["Error", "KeepLast"].includes(onError)
      ? []
      : [`execErrState is ${onError}, but ${ON_ERROR}`]),
    ...(receiver === "" ? [] : [`it needs a route in place of the contact point ${receiver}`]),
    ...(evaluations > 1
      ? [`a missing series resolves at once, not after ${evaluations} evaluations`]
      : []),
  ];
}

function durationOf(rule: unknown, key: string): string | undefined {
  const text = textAt(rule, key);
  const duration = text === "" ? 0 : parsePrometheusDuration(text);
  if (duration === undefined) throw new Inconvertible(`${key} is not a duration: ${text}`);
  return duration === 0 ? undefined : text;
}

function withNoDataState(main: RuleKeys, state: string, query: GrafanaQuery): readonly RuleKeys[] {
  if (state === "OK")
    return [{ ...main, annotations: { ...main.annotations, kapacitor_input: "optional" } }];
  if (!["", "NoData", "Alerting"].includes(state))
    throw new Inconvertible(
      `noDataState is ${state}, but a rule's alerts resolve when its data ends`,
    );
  // Templates about a series would be empty or misleading in an alert that has none.
  const constant = Object.entries(main.annotations ?? {}).filter(
    ([name, text]) => !text.includes("{{") && name !== "description",
  );
  const title = main.alert.replaceAll("{{", '{{"{{"}}');
  const isOwnAlert = state !== "Alerting";
  const noData = {
    ...main,
    alert: isOwnAlert ? "DatasourceNoData" : main.alert,
    // LogQL has no absent(). The count keeps the labels of a selector out of the alert.
    expr:
      query.language === "loki"
        ? `vector(1) unless on() count(${query.values})`
        : `absent(count(${query.values}))`,
    labels: {
      ...main.labels,
      ...(isOwnAlert && { rulename: title }),
      datasource_uid: query.sourceUid,
      ref_id: query.refId,
    },
    annotations: { ...Object.fromEntries(constant), summary: `${title} has no data` },
  };
  return [main, noData];
}
