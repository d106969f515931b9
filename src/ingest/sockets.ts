/** Addresses that listeners are given, and sockets for datagrams on them. */

import type { Socket } from "node:dgram";
import { isIP } from "node:net";
import { binding } from "#lib/bind-error.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";

export interface BindAddress {
  /** Empty: every address of this machine. */
  readonly host: string;
  readonly port: number;
}

/** `host:port` in its parts, an empty port is 0; brackets around IPv6 hosts are taken off. */
export function splitBind(bind: string): BindAddress {
  const match = /^(.*?)(?::(\d*))?$/.exec(bind);
  const host = match?.[1] ?? "";
  return { host: host.replace(/^\[(.*)\]$/, "$1"), port: Number(match?.[2] ?? 0) };
}

export interface DatagramOptions {
  /** `host:port`, `:port` or `host`; port 0 or none: any free one. */
  readonly bind: string;
  /** SO_RCVBUF in bytes; 0 = the system's. */
  readonly readBuffer: number;
  readonly log: Log;
}

/** Throws an `Error` that names the address when it cannot be bound. */
export async function bindDatagrams({ bind, readBuffer, log }: DatagramOptions): Promise<Socket> {
  const address = splitBind(bind);
  const socket = await binding("udp", address, () => bindSocket(address));
  try {
    if (readBuffer > 0) socket.setRecvBufferSize(readBuffer);
  } catch (error) {
    log.warn("failed to set udp read buffer", { bytes: readBuffer, err: errorMessage(error) });
  }
  return socket;
}

async function bindSocket({ host, port }: BindAddress): Promise<Socket> {
  const { createSocket } = process.getBuiltinModule("node:dgram");
  const type = isIP(host) === 6 || host === "" ? "udp6" : "udp4";
  try {
    return await bound(createSocket(type), { host, port });
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    // A machine without IPv6: all its addresses are IPv4 ones.
    if (host !== "" || code !== "EAFNOSUPPORT") throw error;
    return await bound(createSocket("udp4"), { host, port });
  }
}

async function bound(socket: Socket, { host, port }: BindAddress): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  socket.once("error", reject);
  socket.bind({ port, ...(host === "" ? {} : { address: host }) }, resolve);
  try {
    await promise;
  } catch (error) {
    socket.close();
    throw error;
  }
  socket.off("error", reject);
  return socket;
}
