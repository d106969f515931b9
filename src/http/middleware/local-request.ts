/**
 * Tells a client on this machine from a reverse proxy on this machine. Both connect from a loopback
 * address, so only the headers differ. A proxy that sends no forwarding header and a loopback `Host`
 * cannot be detected.
 */

import { networkInterfaces } from "node:os";

const FORWARDING_HEADER =
  /^(?:forwarded(?:-for)?|via|x-(?:forwarded|original|envoy)(?:-.*)?|x-real-ip|.*-(?:client|connecting)-ip)$/;

/** `URL` has normalized the host, so `127.1` and `[0:0:0:0:0:0:0:1]` match too. */
const LOOPBACK_HOST = /^(?:localhost\.?|127(?:\.\d+){3}|\[::1\])$/;

export function hasForwardingHeader(headers: Headers): boolean {
  for (const name of headers.keys()) if (FORWARDING_HEADER.test(name)) return true;
  return false;
}

/** True when the request is addressed to a loopback host and shows no sign of a proxy. */
export function isDirectToLoopback({ headers, url }: Request): boolean {
  return LOOPBACK_HOST.test(URL.parse(url)?.hostname ?? "") && !hasForwardingHeader(headers);
}

/** True when the client connects from an address of this machine, and shows no sign of a proxy. */
export function isFromOwnHost(
  { headers }: Request,
  peer: { readonly address: string; readonly isLocal: boolean },
): boolean {
  if (hasForwardingHeader(headers)) return false;
  if (peer.isLocal) return true;
  return Object.values(networkInterfaces())
    .flat()
    .some((one) => one?.address === peer.address);
}
