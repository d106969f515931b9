/** An agent's own keep-alive connection. `fetch` would share a few connections between all agents. */

import { connect, type Socket } from "node:net";

const LAST_CHUNK = Buffer.from("\r\n0\r\n\r\n");

export class AgentConnection {
  /** Opened by the first write, because a server closes connections that send no request. */
  #socket: Socket | undefined;
  readonly #url: URL;
  readonly #agent: number;
  /** Like Telegraf, an agent sends its next write only after the response to the last one. */
  #last: Promise<unknown> = Promise.resolve();
  #respond: (status: number) => void = () => {};

  constructor(url: URL, agent: number) {
    this.#url = url;
    this.#agent = agent;
  }

  /**
   * Sends the body in a chunk, as Telegraf sends compressed ones. Returns the status of the response,
   * or 0 if the connection has failed.
   */
  write(gzipped: Uint8Array): Promise<number> {
    const { host, pathname, search } = this.#url;
    const head = `POST ${pathname}${search} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: Telegraf\r\nAccept-Encoding: gzip\r\nContent-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n${gzipped.length.toString(16)}\r\n`;
    this.#socket ??= this.#connect();
    const socket = this.#socket;
    const send = (respond: (status: number) => void): void => {
      this.#respond = respond;
      if (socket.destroyed) respond(0);
      else socket.write(Buffer.concat([Buffer.from(head), gzipped, LAST_CHUNK]));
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
