/**
 * A broker of one's own for tests: speaks enough of Kafka's protocol for a producer (ApiVersions,
 * Metadata, Produce, SASL), keeps what is produced and answers whatever errors a test wants.
 *
 * Source: the public protocol guide of Apache Kafka (message formats of ApiVersions v0, Metadata
 * v1, Produce v3, record batches of magic 2).
 */

import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { type SaslAccount, SaslServer } from "./sasl-server.ts";
import { eachFrame, framed, Reader, Writer } from "./wire.ts";

export interface KafkaRecord {
  readonly topic: string;
  readonly partition: number;
  /** `null` = none. */
  readonly key: string | null;
  readonly value: string;
}

export interface KafkaSinkOptions {
  /** Default 127.0.0.1, which it calls localhost. */
  readonly host?: string;
  /** Partitions of every topic; default 1. */
  readonly partitions?: number;
  readonly tls?: { readonly cert: string; readonly key: string };
  readonly sasl?: SaslAccount;
}

const API = { produce: 0, metadata: 3, saslHandshake: 17, apiVersions: 18, saslAuthenticate: 36 };
type ApiName = keyof typeof API;

/** Key, lowest and highest version. */
const VERSIONS: readonly (readonly [number, number, number])[] = [
  [API.produce, 3, 3],
  [API.metadata, 1, 1],
  [API.apiVersions, 0, 0],
];
const SASL_VERSIONS: typeof VERSIONS = [
  [API.saslHandshake, 1, 1],
  [API.saslAuthenticate, 0, 0],
];

export class KafkaSink {
  readonly records: KafkaRecord[] = [];
  /** Names of the requests, in order of arrival. */
  readonly requests: ApiName[] = [];
  /** `acks` of the produce requests. */
  readonly acks: number[] = [];
  connections = 0;
  /** The message of the last OAUTHBEARER client, with its separators as `|`. */
  bearer = "";
  /**
   * Error code of each produce request; 0 = none. `hang` = no answer, `close` = the connection
   * ends.
   */
  produceError: () => number | "hang" | "close" = () => 0;
  /** Error code of each topic in metadata. */
  metadataError: () => number = () => 0;
  /** Where metadata says that the broker is; default its own port. */
  advertisedPort: number | undefined;
  readonly #options: KafkaSinkOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #waiting: (() => void)[] = [];

  private constructor(options: KafkaSinkOptions) {
    this.#options = options;
    const serve = (socket: Socket): void => this.#serve(socket);
    this.#server = options.tls ? createTlsServer(options.tls, serve) : createServer(serve);
    this.#server.on("tlsClientError", () => {});
  }

  /** On a free port, or the one given. */
  static async open(options: KafkaSinkOptions = {}, port = 0): Promise<KafkaSink> {
    const sink = new KafkaSink(options);
    await new Promise<void>((resolve, reject) => {
      sink.#server.once("error", reject);
      sink.#server.listen(port, options.host ?? "127.0.0.1", resolve);
    });
    return sink;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `localhost:${this.port}`;
  }

  get openConnections(): number {
    return this.#sockets.size;
  }

  /** Resolves when `condition` holds; looked at after each request and each end of a connection. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    if (this.#server.listening) await new Promise((resolve) => this.#server.close(resolve));
  }

  #changed(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    this.connections++;
    const { sasl } = this.#options;
    const door = sasl === undefined ? undefined : new SaslServer(sasl);
    socket.on("error", () => {});
    socket.on("close", () => {
      this.#sockets.delete(socket);
      this.#changed();
    });
    socket.on(
      "data",
      eachFrame(socket, (message) => this.#request(socket, door, new Reader(message))),
    );
  }

  #request(socket: Socket, door: SaslServer | undefined, reader: Reader): void {
    const key = reader.int16();
    reader.int16();
    const correlation = reader.int32();
    reader.text();
    const name = NAMES.get(key);
    if (name === undefined) throw new Error(`unknown request ${key}`);
    this.requests.push(name);
    const body = this.#answer(name, door, reader);
    this.#changed();
    if (body === "hang") return;
    if (body === "close") {
      socket.destroy();
      return;
    }
    socket.write(framed(new Writer().int32(correlation).raw(body).bytes()));
  }

  #answer(name: ApiName, door: SaslServer | undefined, reader: Reader): Writer | "hang" | "close" {
    switch (name) {
      case "apiVersions": {
        const versions = [...VERSIONS, ...(this.#options.sasl ? SASL_VERSIONS : [])];
        return new Writer()
          .int16(0)
          .list(versions, (out, [key, low, high]) => out.int16(key).int16(low).int16(high));
      }
      case "saslHandshake":
        return door?.handshake(reader) ?? "close";
      case "saslAuthenticate": {
        const answer = door?.authenticate(reader, 0) ?? "close";
        this.bearer = door?.bearer ?? "";
        return answer;
      }
      case "metadata":
        return door?.isKnown === false ? "close" : this.#metadata(reader);
      case "produce":
        return door?.isKnown === false ? "close" : this.#produce(reader);
    }
  }

  #metadata(reader: Reader): Writer {
    const topics = reader.list(() => reader.text() ?? "");
    const partitions = Array.from({ length: this.#options.partitions ?? 1 }, (_, id) => id);
    const error = this.metadataError();
    return new Writer()
      .list([1], (out, id) =>
        out
          .int32(id)
          .text(this.#options.host ?? "localhost")
          .int32(this.advertisedPort ?? this.port)
          .text(null),
      )
      .int32(1)
      .list(topics, (out, topic) =>
        out
          .int16(error)
          .text(topic)
          .byte(0)
          .list(partitions, (part, id) =>
            part
              .int16(0)
              .int32(id)
              .int32(1)
              .list([1], (o, replica) => o.int32(replica))
              .list([1], (o, replica) => o.int32(replica)),
          ),
      );
  }

  #produce(reader: Reader): Writer | "hang" | "close" {
    reader.text();
    this.acks.push(reader.int16());
    reader.int32();
    const error = this.produceError();
    const written: { readonly topic: string; readonly partitions: readonly number[] }[] = [];
    reader.list(() => {
      const topic = reader.text() ?? "";
      const partitions = reader.list(() => {
        const partition = reader.int32();
        const records = recordsIn(reader.bytes());
        if (error === 0) this.records.push(...records.map((one) => ({ topic, partition, ...one })));
        return partition;
      });
      written.push({ topic, partitions });
    });
    if (typeof error === "string") return error;
    return new Writer()
      .list(written, (out, { topic, partitions }) =>
        out
          .text(topic)
          .list(partitions, (part, id) => part.int32(id).int16(error).int64(0n).int64(-1n)),
      )
      .int32(0);
  }
}

const NAMES: ReadonlyMap<number, ApiName> = new Map([
  [API.produce, "produce"],
  [API.metadata, "metadata"],
  [API.saslHandshake, "saslHandshake"],
  [API.apiVersions, "apiVersions"],
  [API.saslAuthenticate, "saslAuthenticate"],
]);

/** Records of one batch of magic 2, uncompressed. */
function recordsIn(
  batch: Buffer,
): readonly { readonly key: string | null; readonly value: string }[] {
  const reader = new Reader(batch);
  reader.skip(8 + 4 + 4);
  const magic = reader.int8();
  if (magic !== 2) throw new Error(`record batch of magic ${magic}`);
  reader.skip(4 + 2 + 4 + 8 + 8 + 8 + 2 + 4);
  return reader.list(() => {
    reader.varint();
    reader.skip(1);
    reader.varint();
    reader.varint();
    const key = reader.varBytes();
    const value = reader.varBytes();
    for (let headers = reader.varint(); headers > 0; headers--) {
      reader.varBytes();
      reader.varBytes();
    }
    return { key: key?.toString() ?? null, value: value?.toString() ?? "" };
  });
}
