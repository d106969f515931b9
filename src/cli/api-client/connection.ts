/** Creates the API client from `-url` and `-skipVerify`, the environment, or the defaults. */

import { parseGoBool } from "#config/go-values.ts";
import type { FlagSpec, Flags } from "../arguments/flags.ts";
import type { CliEnvironment } from "../environment.ts";
import { printMessage } from "../output/messages.ts";
import { ApiClient } from "./api.ts";

export const CONNECTION_FLAGS: FlagSpec = { url: "text", skipVerify: "boolean" };

const DEFAULT_URL = "http://localhost:9092";
const NO_SERVER_HINT =
  "start kapacitord on this host, or select another server with -url or KAPACITOR_URL";

/** Throws `UrlError`, or `Error` when `KAPACITOR_UNSAFE_SSL` is not a boolean. */
export function connect(
  flags: Flags,
  environment: CliEnvironment,
  limits: { readonly requestTimeoutMs?: number } = {},
): ApiClient {
  const { variables } = environment;
  const givenUrl = flags.text("url") ?? (variables["KAPACITOR_URL"] || undefined);
  const printed = new Set<string>();
  return new ApiClient({
    url: givenUrl ?? DEFAULT_URL,
    ...(givenUrl === undefined ? { hint: NO_SERVER_HINT } : {}),
    async warn(text) {
      if (printed.has(text)) return;
      printed.add(text);
      await printMessage(environment, "warn", `warning: ${text}`);
    },
    skipVerify: flags.isSet("skipVerify") || isUnsafeSsl(variables),
    ...limits,
  });
}

function isUnsafeSsl(variables: CliEnvironment["variables"]): boolean {
  const text = variables["KAPACITOR_UNSAFE_SSL"] ?? "";
  if (text === "") return false;
  const value = parseGoBool(text);
  if (value === undefined) {
    throw new Error(`KAPACITOR_UNSAFE_SSL must be true or false, got ${JSON.stringify(text)}`);
  }
  return value;
}
