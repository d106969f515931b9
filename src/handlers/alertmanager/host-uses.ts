/** The server's files and environment variables that an integration reads. */

import { isAbsolute, join } from "node:path";
import { ADDRESS_KEY, type IntegrationOptions } from "#alertmanager/integration.ts";
import { variablesIn } from "#alertmanager/secret-references.ts";
import { leaves } from "#lib/leaves.ts";

const FILE_KEY = /_file$|\.http_headers\..*\.files$/;
/** For `service_configs`, whose options can replace or select an address of the configuration. */
const SERVICE_ADDRESS_KEY = /^(kind|options\.(url|endpoint|workspace|.*-url))$/i;

/** Each use names the address too, because a secret must not follow a changed address. */
export function integrationUses({
  type,
  config = {},
  directory = "",
}: Partial<IntegrationOptions>): readonly string[] {
  const all = leaves(config).filter(([, value]) => value);
  const files = all
    .filter(([key]) => FILE_KEY.test(key))
    .map(([, path]) => (isAbsolute(String(path)) ? path : join(directory, String(path))));
  const addresses = all
    .filter(([key]) => ADDRESS_KEY.test(key) || SERVICE_ADDRESS_KEY.test(key))
    .map(([key, value]) => `${key}=${value}`);
  const receiver = [type, ...addresses.sort()].join(" ");
  return [...files, ...variablesIn(config).map((name) => `$${name}`)].map(
    (source) => `reading ${source} for ${receiver}`,
  );
}
