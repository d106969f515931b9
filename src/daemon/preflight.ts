/**
 * Finds mistakes that keep a daemon from starting although its configuration can be read: parts that are not built, and
 * unusable certificate files.
 */

import { rpcTlsFiles } from "#config/cluster-settings.ts";
import { ConfigError } from "#config/config-error.ts";
import { findUnavailable, type LoadedConfig } from "#config/load.ts";
import { serverTls } from "#http/tls.ts";
import { readRpcTls } from "./cluster/rpc-tls.ts";

/** Returns each mistake with the place of its key, in the words of a start. Opens no port. */
export function startMistakes({ config, positionOf }: LoadedConfig): readonly ConfigError[] {
  const rpcTls = rpcTlsFiles(config.rpc);
  const found = [
    ...findUnavailable(config),
    ...refusalsOf(() => serverTls(config)),
    ...refusalsOf(() => rpcTls && readRpcTls(rpcTls)),
  ];
  return found.map(({ message, section = "", key }) => {
    const { source, position } = positionOf(section, key);
    const brief = source === "" ? message : `${source}: ${message}`;
    return new ConfigError(`open server: ${brief}`, { section, brief, position });
  });
}

function refusalsOf(read: () => unknown): readonly ConfigError[] {
  try {
    read();
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.errors;
    throw error;
  }
}
