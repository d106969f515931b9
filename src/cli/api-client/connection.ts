/** Connects to the server that `-url` and `-skipVerify` name, else the environment, else the default. */

import { parseGoBool } from "#config/go-values.ts";
import type { FlagSpec, Flags } from "../arguments/flags.ts";
import type { CliEnvironment } from "../environment.ts";
import { say } from "../output/messages.ts";
import { ApiClient } from "./api.ts";

export const CONNECTION_FLAGS: FlagSpec = { url: "text", skipVerify: "boolean" };

const DEFAULT_URL = "http://localhost:9092";
const NAME_ONE = "start kapacitord here, or name another server with -url or KAPACITOR_URL";

/** Throws `UrlError`, or `Error` when `KAPACITOR_UNSAFE_SSL` is not a boolean. */
export function connect(
  flags: Flags,
  environment: CliEnvironment,
  limits: { readonly requestTimeMaxMs?: number } = {},
): ApiClient {
  const { variables } = environment;
  const named = flags.text("url") ?? (variables["KAPACITOR_URL"] || undefined);
  const said = new Set<string>();
  return new ApiClient({
    url: named ?? DEFAULT_URL,
    ...(named === undefined ? { advice: NAME_ONE } : {}),
    async warn(text) {
      if (said.has(text)) return;
      said.add(text);
      await say(environment, "warn", `warning: ${text}`);
    },
    skipVerify: flags.isSet("skipVerify") || unsafe(variables),
    ...limits,
  });
}

function unsafe(variables: CliEnvironment["variables"]): boolean {
  const text = variables["KAPACITOR_UNSAFE_SSL"] ?? "";
  if (text === "") return false;
  const value = parseGoBool(text);
  if (value === undefined) {
    throw new Error(`KAPACITOR_UNSAFE_SSL must be true or false, got ${JSON.stringify(text)}`);
  }
  return value;
}
