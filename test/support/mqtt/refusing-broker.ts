/**
 * A broker that rejects subscriptions or disconnects on them. mosquitto does neither without
 * accounts.
 */

import { createServer, type Server, type Socket } from "node:net";
import { freePort } from "../../../scripts/lab/lab.ts";

const [CONNECT, PUBLISH, SUBSCRIBE, PING] = [1, 3, 8, 12];
const REFUSED = 0x80;
const NOT_AUTHORIZED = 5;

export class MqttBroker {
  refusesLogin = false;
  readonly refused = new Set<string>();
  /** Topics that end the connection. */
  readonly cutting = new Set<string>();
  /** Every topic that was asked for. */
  readonly asked: string[] = [];
  /** Numbers of the messages that were acknowledged. */
  readonly acknowledged: number[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server: Server = createServer((socket) => this.#serve(socket));
  #url = "";

  get url(): string {
    return this.#url;
  }

  async open(): Promise<this> {
    const port = await freePort("127.0.0.1");
    await new Promise<void>((done) => this.#server.listen(port, "127.0.0.1", done));
    this.#url = `tcp://127.0.0.1:${port}`;
    return this;
  }

  /** Publishes to all clients, optionally in chunks of the given size. */
  publish(topic: string, payload: Uint8Array | string, id?: number, pieceBytes?: number): void {
    const message = publication(topic, Buffer.from(payload), id);
    for (const socket of this.#sockets) {
      const size = pieceBytes ?? message.length;
      for (let at = 0; at < message.length; at += size) {
        socket.write(message.subarray(at, at + size));
      }
    }
  }

  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    this.disconnect();
    await new Promise((done) => this.#server.close(done));
  }

  #serve(socket: Socket): void {
    let held = Buffer.alloc(0);
    this.#sockets.add(socket);
    socket.on("close", () => this.#sockets.delete(socket));
    socket.on("error", () => {});
    socket.setNoDelay(true);
    socket.on("data", (data) => {
      held = Buffer.concat([held, data as Buffer]);
      // Packets of clients are shorter than 128 bytes here, so that their length takes one byte.
      while (held.length > 1 && held.length >= 2 + (held[1] as number)) {
        const end = 2 + (held[1] as number);
        this.#answer(socket, (held[0] as number) >> 4, held.subarray(2, end));
        held = held.subarray(end);
      }
    });
  }

  #answer(socket: Socket, kind: number, body: Buffer): void {
    if (kind === CONNECT)
      socket.write(Buffer.of(0x20, 2, 0, this.refusesLogin ? NOT_AUTHORIZED : 0));
    else if (kind === PING) socket.write(Buffer.of(0xd0, 0));
    else if (kind === SUBSCRIBE) {
      const topic = body.toString("utf8", 4, 4 + body.readUInt16BE(2));
      this.asked.push(topic);
      if (this.cutting.has(topic)) socket.destroy();
      else {
        const code = this.refused.has(topic) ? REFUSED : 1;
        socket.write(Buffer.of(0x90, 3, ...body.subarray(0, 2), code));
      }
    } else if (kind === 4) this.acknowledged.push(body.readUInt16BE(0));
  }
}

/** A message as brokers send it: with a number at QoS 1, else at QoS 0. */
export function publication(topic: string, payload: Uint8Array, id?: number): Buffer {
  const name = Buffer.from(topic);
  const parts = [Buffer.of(name.length >> 8, name.length & 255), name];
  if (id !== undefined) parts.push(Buffer.of(id >> 8, id & 255));
  const body = Buffer.concat([...parts, payload]);
  const length: number[] = [];
  let left = body.length;
  for (; left > 127; left >>>= 7) length.push((left & 127) | 128);
  const first = (PUBLISH << 4) | (id === undefined ? 0 : 2);
  return Buffer.concat([Buffer.of(first, ...length, left), body]);
}
