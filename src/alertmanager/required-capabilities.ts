/** Finds the capabilities that a member needs to run an `alertmanager.yml`. */

import { type Capability, capabilityOf } from "#cluster/capabilities/capabilities.ts";
import { type ConfigValue, parseConfig } from "./config/reader.ts";
import { variableOf } from "./secret-references.ts";
import type { ConfigSource } from "./source.ts";

/** An edit of one file does not parse the others again. */
const known = new WeakMap<ConfigSource, readonly Capability[]>();

/** Returns `route-key PATH` for each key, such as `receivers.rota_configs.group`. Throws `ConfigError`. */
export function routeCapabilities(source: ConfigSource): readonly Capability[] {
  const capabilities = known.get(source) ?? findCapabilities(source);
  known.set(source, capabilities);
  return capabilities;
}

function findCapabilities({ file, team, templates, text }: ConfigSource): readonly Capability[] {
  const found = new Set<Capability>(["alertmanager.yml"]);
  if (team !== undefined) found.add("teams");
  const visit = (value: ConfigValue, prefix: string): void => {
    if (value.kind === "list") for (const item of value.list()) visit(item, prefix);
    if (value.kind === "text" && variableOf(value.text()))
      found.add("secrets from the environment");
    if (value.kind !== "map") return;
    for (const [key, inner] of value.entries()) {
      const path = prefix + key;
      found.add(capabilityOf("route-key", path));
      visit(inner, path === "route.routes" ? prefix : `${path}.`);
    }
  };
  visit(parseConfig(file, text), "");
  if (templates.some((one) => /[\s({|](?:mustT|t)oDate\s/.test(one.text)))
    found.add("template toDate");
  return [...found];
}
