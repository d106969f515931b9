/** An agent's own keep-alive connection. `fetch` would share a few connections between all agents. */

import { connect, type Socket } from "node:net";

const LAST_CHUNK = Buffer.from("\r\n0\r\n\r\n");

export class AgentConnection {
  readonly #socket: Socket;
  readonly #url: URL;
  /** Like Telegraf, an agent sends its next write only after the response to the last one. */
  #last: Promise<unknown> = Promise.resolve();
  #respond: (status: number) => void = () => {};

  /** Each agent has its own loopback address, as it would on its own host. */
  constructor(url: URL, agent: number) {
    this.#url = url;
    const localAddress = `127.1.${Math.floor(agent / 250)}.${1 + (agent % 250)}`;
    this.#socket = connect({
      port: Number(url.port),
      host: url.hostname,
      localAddress,
    }).setNoDelay();
    this.#socket.on("data", (bytes: Buffer) => {
      const status = /^HTTP\/1\.1 (\d+)/.exec(bytes.toString("latin1", 0, 12))?.[1];
      if (status !== undefined) this.#respond(Number(status));
    });
    this.#socket.on("error", () => {}).on("close", () => this.#respond(0));
  }

  /**
   * Sends the body in a chunk, as Telegraf sends compressed ones. Returns the status of the response,
   * or 0 if the connection has failed.
   */
  write(gzipped: Uint8Array): Promise<number> {
    const { host, pathname, search } = this.#url;
    const start = `Transfer-Encoding: chunked\r\n\r\n${gzipped.length.toString(16)}\r\n`;
    const head = `POST ${pathname}${search} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: Telegraf\r\nAccept-Encoding: gzip\r\nContent-Encoding: gzip\r\n${start}`;
    const send = (respond: (status: number) => void): void => {
      this.#respond = respond;
      if (this.#socket.destroyed) respond(0);
      else this.#socket.write(Buffer.concat([Buffer.from(head), gzipped, LAST_CHUNK]));
    };
    const response = this.#last.then(() => new Promise<number>(send));
    this.#last = response;
    return response;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  close(): void {
    this.#socket.destroy();
  }
}
