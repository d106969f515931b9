/** Converts the TLS and proxy keys of a receiver to the settings of the HTTP and mail clients. */

import type { ConnectionOptions } from "node:tls";
import type {
  ConnectionConfig,
  HeaderValues,
  TlsConfig,
} from "#alertmanager/receivers/http-config.ts";
import { configuredProxy, proxiesOf } from "#clients/proxy-rules.ts";
import type { HttpRequest, ProxySettings } from "../http/http-request.ts";
import type { Attempt } from "./attempt.ts";

const TLS_VERSIONS = {
  TLS10: { name: "TLSv1", number: 0x0301 },
  TLS11: { name: "TLSv1.1", number: 0x0302 },
  TLS12: { name: "TLSv1.2", number: 0x0303 },
  TLS13: { name: "TLSv1.3", number: 0x0304 },
} as const;

/** `fetch` takes protocol versions as numbers, and `node:tls` as names. */
function tlsOptions<Form extends "name" | "number">(
  config: TlsConfig,
  attempt: Attempt,
  form: Form,
) {
  const { ca, cert, key, server_name, min_version, max_version } = config;
  return {
    ...(ca && { ca: attempt.value(ca) }),
    ...(cert && { cert: attempt.value(cert), key: attempt.secret(key) }),
    ...(server_name !== "" && { servername: server_name }),
    ...(config.insecure_skip_verify && { rejectUnauthorized: false }),
    ...(min_version !== "" && { minVersion: TLS_VERSIONS[min_version][form] }),
    ...(max_version !== "" && { maxVersion: TLS_VERSIONS[max_version][form] }),
  };
}

export function socketTls(config: TlsConfig, attempt: Attempt): ConnectionOptions {
  return tlsOptions(config, attempt, "name");
}

export type Connection = Pick<HttpRequest, "tls" | "proxy">;

export function connectionOf(config: ConnectionConfig, attempt: Attempt): Connection {
  const tls = tlsOptions(config.tls_config, attempt, "number");
  const proxy = proxyOf(config, headersOf(config.proxy_connect_header, attempt));
  return {
    ...(Object.keys(tls).length > 0 && { tls }),
    ...(proxy && { proxy }),
  };
}

export function headersOf(headers: HeaderValues, attempt: Attempt): Record<string, string> {
  return Object.fromEntries(
    [...headers].map(([name, values]) => [
      name,
      values.map((one) => attempt.value(one)).join(", "),
    ]),
  );
}

/** Returns `undefined` if the receiver has no proxy of its own. The environment then decides. */
function proxyOf(config: ConnectionConfig, headers: ProxySettings["headers"]): Connection["proxy"] {
  const choose = config.proxy_from_environment
    ? proxiesOf(process.env)
    : configuredProxy(config.proxy_url, config.no_proxy);
  if (choose === undefined) return undefined;
  return (target) => {
    const url = choose(target);
    return url === undefined ? false : { url, headers };
  };
}
