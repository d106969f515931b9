/**
 * Writes a configuration without its secrets. The result stays a file that Alertmanager accepts,
 * because Grafana and `amtool config routes` parse it.
 */

import { stringify } from "yaml";
import type { ConfigSource } from "../source.ts";
import { type ConfigValue, parseConfig } from "./reader.ts";

const SECRET = "<secret>";

/** Keys whose values, at any depth, are secret. A `*_file` key holds only a path. */
const SECRET_KEY =
  /(^|_)(password|secret|secrets|token|credentials|key|header|http_headers|params|payload)$/;
/** The path and query of a URL are often its credential. */
const URL_KEY = /(^|_)url$/;

/** Comments are dropped and anchors resolved, because either may hold a secret. */
export function redactedText({ file, text }: ConfigSource): string {
  const sections = [...parseConfig(file, text).entries()].map(([key, value]) => [
    key,
    key === "global" || key === "receivers" ? redacted(value, "", false) : plain(value),
  ]);
  return stringify(Object.fromEntries(sections), { lineWidth: 0 });
}

function redacted(value: ConfigValue, key: string, isSecret: boolean): unknown {
  if (value.kind === "list") return value.list().map((item) => redacted(item, key, isSecret));
  if (value.kind === "map") {
    // Alertmanager does not know `rota_configs`.
    const entries = [...value.entries()].filter(([name]) => name !== "rota_configs");
    return Object.fromEntries(
      entries.map(([name, one]) => [name, redacted(one, name, isSecret || SECRET_KEY.test(name))]),
    );
  }
  if (value.isEmpty) return null;
  if (isSecret) return SECRET;
  if (!URL_KEY.test(key)) return plain(value);
  const url = URL.parse(value.text());
  return url?.protocol.startsWith("http") === true ? `${url.origin}/${SECRET}` : `http://redacted/`;
}

/** Restores the types of scalars, because Go does not read a quoted `true` as a boolean. */
function plain(value: ConfigValue): unknown {
  if (value.kind === "list") return value.list().map(plain);
  if (value.kind === "map")
    return Object.fromEntries([...value.entries()].map(([key, one]) => [key, plain(one)]));
  const text = value.text();
  if (/match(_re)?\.[^.]*$/.test(value.path)) return text;
  if (/^(true|false)$/i.test(text)) return text.toLowerCase() === "true";
  return /^(0|-?[1-9]\d{0,14})$/.test(text) ? Number(text) : text || null;
}
