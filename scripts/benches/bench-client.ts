/**
 * The HTTP client of benchmarks: sends prepared requests over keep-alive connections, at full speed
 * or at a fixed rate.
 *
 * It uses raw sockets and prepared bytes so that the client is not the bottleneck. Each connection
 * has one request in flight. After a 503, the body is retried according to `Retry-After`.
 */

import type { Socket } from "bun";

/** A complete HTTP request and the number of points in its body. */
export interface Prepared {
  readonly bytes: Uint8Array;
  readonly lines: number;
}

/** The requests of one connection, in order. */
export type Feed = Iterable<Prepared>;

const ENCODER = new TextEncoder();

/** Builds a POST request. `path` includes the query string. */
export function post(path: string, body: Uint8Array, lines: number): Prepared {
  const head = ENCODER.encode(
    `POST ${path} HTTP/1.1\r\nHost: bench\r\nContent-Type: text/plain\r\n` +
      `Content-Length: ${body.length}\r\n\r\n`,
  );
  const bytes = new Uint8Array(head.length + body.length);
  bytes.set(head);
  bytes.set(body, head.length);
  return { bytes, lines };
}

interface Answer {
  readonly status: number;
  /** The `Retry-After` header in ms, or 0 if it is absent. */
  readonly retryAfterMs: number;
  readonly body: string;
}

/** A connection that carries one request at a time. */
export class Connection {
  #socket: Socket | undefined;
  #request: Uint8Array = new Uint8Array();
  #written = 0;
  #received = "";
  #resolve: (answer: Answer) => void = () => {};
  #reject: (error: Error) => void = () => {};
  #isOpen = true;

  private constructor() {}

  /** False once either side has closed the connection. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  static async open(base: string): Promise<Connection> {
    const { hostname, port } = new URL(base);
    const connection = new Connection();
    connection.#socket = await Bun.connect({
      hostname,
      port: Number(port),
      socket: {
        data: (_, chunk) => connection.#read(chunk),
        drain: () => connection.#write(),
        close: () => {
          connection.#isOpen = false;
          connection.#reject(new Error("the server closed the connection"));
        },
        error: (_, error) => connection.#reject(error),
      },
    });
    connection.#socket.setNoDelay(true);
    return connection;
  }

  send(request: Uint8Array): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      this.#request = request;
      this.#written = 0;
      this.#received = "";
      this.#write();
    });
  }

  /** Abandons any pending response. */
  close(): void {
    this.#isOpen = false;
    this.#reject(new Error("the connection is closed"));
    this.#socket?.end();
  }

  #write(): void {
    const rest = this.#request.length - this.#written;
    if (rest === 0) return;
    const taken = this.#socket?.write(this.#request, this.#written, rest) ?? -1;
    if (taken < 0) this.#reject(new Error("the connection is closed"));
    else this.#written += taken;
  }

  #read(chunk: Buffer): void {
    this.#received += chunk.toString("latin1");
    const head = this.#received.indexOf("\r\n\r\n");
    if (head < 0) return;
    const body = this.#received.slice(head + 4);
    const length = /\r\ncontent-length: *(\d+)/i.exec(this.#received)?.[1] ?? "0";
    if (body.length < Number(length)) return;
    const seconds = /\r\nretry-after: *(\d+)/i.exec(this.#received)?.[1] ?? "0";
    const status = Number(this.#received.slice(9, 12));
    this.#resolve({ status, retryAfterMs: Number(seconds) * 1000, body });
  }
}

/** A pool of connections to one server, which grows with the number of concurrent requests. */
export class ConnectionPool {
  readonly #base: string;
  readonly #timeoutMs: number;
  readonly #free: Connection[] = [];

  /** The timeout applies to each request, and includes connecting. */
  constructor(base: string, timeoutMs: number) {
    this.#base = base;
    this.#timeoutMs = timeoutMs;
  }

  /** Throws when the server cannot be reached, closes the connection, or takes too long. */
  async send(request: Uint8Array): Promise<Answer> {
    const known = this.#take();
    const connecting = known === undefined ? Connection.open(this.#base) : Promise.resolve(known);
    const { promise: late, reject } = Promise.withResolvers<never>();
    const timer = setTimeout(() => reject(new Error("no answer in time")), this.#timeoutMs);
    try {
      const connection = await Promise.race([connecting, late]);
      const answer = await Promise.race([connection.send(request), late]);
      this.#free.push(connection);
      return answer;
    } catch (error) {
      // Closes a connection that is established after the timeout.
      connecting.then(
        (connection) => connection.close(),
        () => {},
      );
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    for (const connection of this.#free.splice(0)) connection.close();
  }

  /** Takes the most recently used connection, whose buffers are warm. */
  #take(): Connection | undefined {
    for (let one = this.#free.pop(); one !== undefined; one = this.#free.pop())
      if (one.isOpen) return one;
    return undefined;
  }
}

export interface DriveOptions {
  /** The total rate of all connections. If absent, requests are sent as fast as possible. */
  readonly pointsPerSecond?: number;
  readonly stop?: () => boolean;
  /** Called for every response, with the request's latency in ms. */
  readonly onResponse?: (ms: number) => void;
}

export interface Drive {
  readonly points: number;
  readonly seconds: number;
  /** Bodies that were sent again, because the server was busy. */
  readonly refused: number;
}

/** Sends each feed over its own connection. Throws on any status other than 204 and 503. */
export async function drive(
  base: string,
  feeds: readonly Feed[],
  options: DriveOptions = {},
): Promise<Drive> {
  const { pointsPerSecond, stop = () => false, onResponse: onAnswer = () => {} } = options;
  const connections = await Promise.all(feeds.map(() => Connection.open(base)));
  let points = 0;
  let refused = 0;
  const start = performance.now();
  const msPerLine = pointsPerSecond === undefined ? 0 : (feeds.length * 1000) / pointsPerSecond;
  await Promise.all(feeds.map((feed, i) => run(feed, connections[i])));
  const seconds = (performance.now() - start) / 1000;
  for (const connection of connections) connection.close();
  return { points, seconds, refused };

  async function run(feed: Feed, connection: Connection | undefined): Promise<void> {
    let due = start;
    for (const { bytes, lines } of feed) {
      if (connection === undefined || stop()) return;
      const early = due - performance.now();
      if (msPerLine > 0 && early > 0.3) await Bun.sleep(early);
      due += lines * msPerLine;
      const sent = performance.now();
      await deliver(connection, bytes);
      onAnswer(performance.now() - sent);
      points += lines;
    }
  }

  async function deliver(connection: Connection, bytes: Uint8Array): Promise<void> {
    for (;;) {
      const { status, retryAfterMs, body } = await connection.send(bytes);
      if (status === 204) return;
      if (status !== 503) throw new Error(`the server answered ${status}: ${body.slice(0, 300)}`);
      refused++;
      await Bun.sleep(retryAfterMs);
    }
  }
}
