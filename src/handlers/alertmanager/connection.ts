/** Converts the TLS and proxy keys of a receiver to the settings of the HTTP and mail clients. */

import { BlockList, isIP } from "node:net";
import type { ConnectionOptions } from "node:tls";
import type {
  ConnectionConfig,
  HeaderValues,
  TlsConfig,
} from "#alertmanager/receivers/http-config.ts";
import { splitOptionalPort, withoutBrackets } from "#lib/host-port.ts";
import type { HttpRequest, ProxySettings } from "../http/http-sender.ts";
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
  const headers = headersOf(config.proxy_connect_header, attempt);
  return {
    ...(Object.keys(tls).length > 0 && { tls }),
    proxy: (target) => proxyFor(config, target, headers),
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

/** As in Alertmanager, the environment counts only with `proxy_from_environment`. */
function proxyFor(
  config: ConnectionConfig,
  target: URL,
  headers: ProxySettings["headers"],
): ProxySettings | false {
  const variable = (name: string): string =>
    process.env[name.toUpperCase()] || process.env[name] || "";
  const [url, exceptions] = config.proxy_from_environment
    ? [variable(`${target.protocol.slice(0, -1)}_proxy`), variable("no_proxy")]
    : [config.proxy_url, config.no_proxy];
  if (url === "" || exceptions.split(",").some((one) => isException(one.trim(), target)))
    return false;
  return { url: url.includes("://") ? url : `http://${url}`, headers };
}

/** An entry of `no_proxy` is `*`, a CIDR range, or an address or domain with an optional port. */
function isException(entry: string, target: URL): boolean {
  const host = withoutBrackets(target.hostname);
  if (entry === "*" || entry === host) return true;
  const [, network = "", bits = ""] = /^(.+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== "") return isInRange(host, network, Number(bits));
  const parts = splitOptionalPort(entry.toLowerCase());
  const port = target.port || (target.protocol === "https:" ? "443" : "80");
  if (parts === undefined || (parts.port ?? port) !== port) return false;
  const domain = parts.host.replace(/^\*\./, ".");
  return domain.startsWith(".") ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

function isInRange(host: string, network: string, bits: number): boolean {
  const version = isIP(host);
  if (version === 0 || isIP(network) !== version || bits > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? "ipv4" : "ipv6";
  const range = new BlockList();
  range.addSubnet(network, bits, family);
  return range.check(host, family);
}
