/** Rewrites the names, labels and annotations of a Grafana rule for Prometheus' templates. */

import { labelTemplateError } from "#engine/prometheus/label-templates.ts";
import { Inconvertible } from "./grafana-query.ts";

const ACTION = /\{\{.*?\}\}/gs;
const VALUE_OF_REF =
  /(?:\$values\.(\w+)|\(\s*index\s+\$values\s+"([^"]+)"\s*\))(\.Value\b|\.Labels\b)?/g;
/** These do not exist in Prometheus' templates, or mean something else there. */
const GRAFANA_ONLY = /\$values\b|\.Values\b|\b(?:graphLink|tableLink|externalURL|pathPrefix)\b/;

/** Outside annotations and queries, provisioning reads `$NAME` from the environment, and `$$` as `$`. */
export function withoutVariables(text: string, what: string): string {
  return text.replace(/\$(?:\$|\{?\w+\}?)/g, (found) => {
    if (found === "$$") return "$";
    throw new Inconvertible(`${what} has ${found}, which Grafana takes from its environment`);
  });
}

/** True if the template has Grafana's own `$value`, which is a text in most versions. */
export function usesValueText(text: string): boolean {
  return (text.match(ACTION) ?? []).some((action) => /\$value\b|(?<![\w)])\.Value\b/.test(action));
}

/** `values` has the replacement for the value of each query and expression. Throws `Inconvertible`. */
export function convertTemplate(
  text: string,
  what: string,
  values: ReadonlyMap<string, string>,
): string {
  const converted = text.replace(ACTION, (action) => {
    const replaced = action.replace(VALUE_OF_REF, (found, plain, quoted, field) => {
      const value = values.get(plain ?? quoted);
      if (value === undefined) throw new Inconvertible(`${what} uses ${found}, which has no value`);
      return field === ".Labels" ? "$labels" : value;
    });
    const [unknown] = GRAFANA_ONLY.exec(replaced) ?? [];
    if (unknown !== undefined) throw new Inconvertible(`${what} uses Grafana's ${unknown}`);
    return replaced;
  });
  const error = labelTemplateError(converted);
  if (error !== undefined) throw new Inconvertible(`${what} cannot be rendered: ${error}`);
  return converted;
}
