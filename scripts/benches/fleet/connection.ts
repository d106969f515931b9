/** An agent's own keep-alive connection. `fetch` would share a few connections between all agents. */

import { connect, type Socket } from "node:net";

/**
 * How Telegraf's outputs send a body. `influxdb` sends the headers first, and then compresses into
 * small chunks. `influxdb_v2` sends the headers together with a single chunk.
 */
export type Output = "influxdb" | "influxdb_v2";

/** Go's compressor writes this much at a time. */
const SMALL_CHUNK_BYTES = 240;
const COMPRESSION_MS = 1;

/** Returns the chunked encoding of the body, as Latin-1. */
function chunked(body: Uint8Array, chunkBytes: number): string {
  const bytes = Buffer.from(body).toString("latin1");
  let text = "";
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const chunk = bytes.slice(at, at + chunkBytes);
    text += `${chunk.length.toString(16)}\r\n${chunk}\r\n`;
  }
  return `${text}0\r\n\r\n`;
}

export class AgentConnection {
  /** Opened by the first write, because a server closes connections that send no request. */
  #socket: Socket | undefined;
  readonly #url: URL;
  readonly #agent: number;
  readonly #output: Output;
  /** Like Telegraf, an agent sends its next write only after the response to the last one. */
  #last: Promise<unknown> = Promise.resolve();
  #respond: (status: number) => void = () => {};

  constructor(url: URL, agent: number, output: Output = "influxdb_v2") {
    this.#url = url;
    this.#agent = agent;
    this.#output = output;
  }

  /** Returns the status of the response, or 0 if the connection has failed. */
  write(gzipped: Uint8Array): Promise<number> {
    const { host, pathname, search } = this.#url;
    const head = `POST ${pathname}${search} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: Telegraf\r\nAccept-Encoding: gzip\r\nContent-Encoding: gzip\r\nContent-Type: text/plain; charset=utf-8\r\nTransfer-Encoding: chunked\r\n\r\n`;
    this.#socket ??= this.#connect();
    const socket = this.#socket;
    const send = (respond: (status: number) => void): void => {
      this.#respond = respond;
      if (socket.destroyed) respond(0);
      else if (this.#output === "influxdb") {
        socket.write(head);
        const chunks = chunked(gzipped, SMALL_CHUNK_BYTES);
        setTimeout(() => socket.write(chunks, "latin1"), COMPRESSION_MS);
      } else socket.write(head + chunked(gzipped, gzipped.length), "latin1");
    };
    const response = this.#last.then(() => new Promise<number>(send));
    this.#last = response;
    return response;
  }

  get isClosed(): boolean {
    return this.#socket?.destroyed === true;
  }

  close(): void {
    this.#socket?.destroy();
  }

  /** Each agent has its own loopback address, as it would on its own host. */
  #connect(): Socket {
    const localAddress = `127.1.${Math.floor(this.#agent / 250)}.${1 + (this.#agent % 250)}`;
    return connect({ port: Number(this.#url.port), host: this.#url.hostname, localAddress })
      .setNoDelay()
      .on("data", (bytes: Buffer) => {
        const status = /^HTTP\/1\.1 (\d+)/.exec(bytes.toString("latin1", 0, 12))?.[1];
        if (status !== undefined) this.#respond(Number(status));
      })
      .on("error", () => {})
      .on("close", () => this.#respond(0));
  }
}
