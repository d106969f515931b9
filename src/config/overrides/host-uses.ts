/**
 * Finds what a change of the configuration newly uses of the server: a file, or a stored secret at
 * another address. Keys are classified by their names, so that a new section is covered too.
 */

import { isSecretParameter, redactUrl } from "#lib/http/redact-url.ts";
import { leaves } from "#lib/leaves.ts";
import type { DaemonConfig } from "../daemon-config.ts";
import type { Fields } from "../field.ts";
import { isFromFile } from "../secret-files.ts";
import type { Section } from "../section.ts";
import { elementName, elementsOf } from "./apply-overrides.ts";
import type { UpdateAction } from "./override-action.ts";

export const PATH_KEY = /^(ssl-(ca|cert|key)|files|.*-file|(ca|.*-config|.*-key-tab)-path)$/;
export const ADDRESS_KEY =
  /^(urls?|brokers|host|port|addr|address|scheme|dns-suffix|discoverer-.*|(api-)?servers|(.*-)?endpoint|(.*[-_.])?(token|proxy|channel|remote-write|recovery)[-_]url)$/;

interface Versions {
  /** The section's value in the file, and its current value. */
  readonly known: readonly unknown[];
  readonly next: unknown;
}

/** Returns the first new use. A secret that the request contains is not a stored one. */
export function newHostUse(
  section: Section,
  { known, next }: Versions,
  action: UpdateAction,
): string | undefined {
  const sent = new Set(leaves([action.set, action.add]).map(([, value]) => value));
  const usesIn = (value: unknown) => elementsOf(value).flatMap((one) => usesOf(section, one));
  const before = new Set(known.flatMap(usesIn).map(({ id }) => id));
  return usesIn(next).find(({ id, secret }) => !before.has(id) && !(secret && sent.has(secret)))
    ?.text;
}

/** The secrets of a scraper go to the addresses that its discovery finds. */
export function discoveryUse(
  { scraper }: Pick<DaemonConfig, "scraper">,
  section: Section,
  [before, after]: readonly [unknown, unknown],
): string | undefined {
  const entry = (value: unknown, id: string): unknown =>
    elementsOf(value).find((one) => elementName(section, one) === id);
  const affected = scraper.find(
    ({ "discoverer-id": id, "discoverer-service": service, ...keys }) =>
      service === section.name &&
      (keys.password || keys["bearer-token"]) &&
      entry(after, id) !== undefined &&
      !Bun.deepEquals(entry(before, id), entry(after, id)),
  );
  return affected && `changing the targets that get the secret of the scraper ${affected.name}`;
}

interface Use {
  readonly id: string;
  readonly text: string;
  readonly secret?: string;
}

function usesOf(section: Section, element: unknown): readonly Use[] {
  const all = leaves(element).filter(([, value]) => value !== "" && value !== undefined);
  const address = all.filter(([key]) => ADDRESS_KEY.test(key));
  const name = elementName(section, element);
  return all.flatMap(([key, value]): readonly Use[] => {
    if (typeof value !== "string") return [];
    // The content of a template or credentials file is sent to the address.
    const isSent = key.endsWith("-file");
    if (PATH_KEY.test(key))
      return [
        {
          id: JSON.stringify([name, key, value, isSent && address]),
          text: `reading ${value} as ${key}`,
        },
      ];
    // A secret URL is the address itself.
    if (ADDRESS_KEY.test(key) || !isSecret(section.fields, key, value)) return [];
    const text = `changing the address without entering ${key} again`;
    return [{ id: JSON.stringify([name, key, value, address]), text, secret: value }];
  });
}

function isSecret(fields: Fields, path: string, value: string): boolean {
  const [key = "", ...rest] = path.split(".");
  const inner = rest.join(".");
  const field = fields[key];
  if (field?.shape.kind === "table") return isSecret(field.shape.fields, inner, value);
  if (key === "headers")
    return isSecretParameter(inner) || isFromFile(value) || redactUrl(value) !== value;
  return field?.redacted === true;
}
