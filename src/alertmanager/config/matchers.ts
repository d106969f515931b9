/** Reads `matchers`, and the older `match` and `match_re`. */

import { labelOf, parseLabelMatcher } from "#alert/silences/label-matchers.ts";
import { regexError } from "#tick/lambda/regex.ts";
import { compareMatchers, Matcher } from "../matchers.ts";
import type { ConfigMap, ConfigValue } from "./reader.ts";

/** Reads all three keys. `prefix` is `source_` or `target_` in an inhibition rule. */
export function readMatchers(map: ConfigMap, prefix = ""): readonly Matcher[] {
  const entries = (key: string) => [...(map.get(prefix + key)?.entries() ?? [])];
  return [
    ...entries("match").map(([name, value]) => new Matcher(name, "=", value.text())),
    ...entries("match_re").map(([name, value]) => {
      const error = regexError(value.text());
      // Alertmanager's group keys show the anchors of this older form.
      return error ? value.fail(error) : new Matcher(name, "=~", `^(?:${value.text()})$`);
    }),
    ...map.list(`${prefix}matchers`).flatMap(readMatcherList),
  ].sort(compareMatchers);
}

/** A matcher, up to the next comma that is not inside double quotes. */
const ITEM = /((?:\\[^,]|"(?:[^"\\]|\\.)*"|[^,])*)(?:,|$)/gs;

/** Reads one matcher, or several as in `{job="node", env!="test"}`. */
function readMatcherList(value: ConfigValue): readonly Matcher[] {
  const text = value.text().trim().replace(/^\{/, "").replace(/\}$/, "");
  const items = [...text.matchAll(ITEM)].map(([, item = ""]) => item.trim());
  while (items.at(-1) === "") items.pop();
  return items.map((item) => {
    const parsed = parseLabelMatcher(item);
    if (typeof parsed === "string")
      return value.fail(`invalid matcher ${JSON.stringify(item)}: ${parsed}`);
    const { isEqual, isRegex } = parsed;
    const operator = isRegex ? (isEqual ? "=~" : "!~") : isEqual ? "=" : "!=";
    return new Matcher(labelOf(parsed.name), operator, parsed.value);
  });
}
