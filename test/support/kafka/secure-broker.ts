/**
 * A proxy that adds TLS and SASL to a broker of the mock cluster.
 *
 * It authenticates clients and forwards all other requests. In responses, it replaces the broker's
 * port with its own.
 */

import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { type SaslAccount, SaslServer } from "./sasl-server.ts";
import { eachFrame, framed, Reader, Writer } from "./wire.ts";

export interface SecureBrokerOptions {
  /** The broker behind, `127.0.0.1:port`. */
  readonly broker: string;
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca?: string };
  readonly sasl?: SaslAccount;
}

const API = { metadata: 3, findCoordinator: 10, handshake: 17, versions: 18, authenticate: 36 };
/** Keys, lowest and highest versions that the broker behind does not offer. */
const SASL_VERSIONS = [
  [API.handshake, 0, 1],
  [API.authenticate, 0, 1],
] as const;

export class SecureBroker {
  /** The number of successful authentications. */
  admissions = 0;
  readonly #options: SecureBrokerOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(options: SecureBrokerOptions) {
    this.#options = options;
    const serve = (client: Socket): void => this.#serve(client);
    const { tls } = options;
    const asked = { ...tls, requestCert: tls?.ca !== undefined };
    this.#server = tls === undefined ? createServer(serve) : createTlsServer(asked, serve);
    this.#server.on("tlsClientError", () => {});
  }

  static async open(options: SecureBrokerOptions): Promise<SecureBroker> {
    const broker = new SecureBroker(options);
    await new Promise<void>((done) => broker.#server.listen(0, "127.0.0.1", done));
    return broker;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((done) => this.#server.close(done));
  }

  #serve(client: Socket): void {
    const { broker, sasl } = this.#options;
    const [host = "", port = ""] = broker.split(":");
    const behind = connect(Number(port), host);
    const door = sasl === undefined ? undefined : new SaslServer(sasl);
    /** API key and version by correlation ID, for requests whose responses are rewritten. */
    const asked = new Map<number, number>();
    for (const [one, other] of [
      [client, behind],
      [behind, client],
    ] as const) {
      this.#sockets.add(one);
      one.on("error", () => {});
      one.on("close", () => {
        this.#sockets.delete(one);
        other.destroy();
      });
    }
    client.on(
      "data",
      eachFrame(client, (message) => {
        const reader = new Reader(message);
        const [key, version, correlation] = [reader.int16(), reader.int16(), reader.int32()];
        if (key !== API.handshake && key !== API.authenticate) {
          if (door?.isKnown === false && key !== API.versions) client.destroy();
          asked.set(correlation, key);
          behind.write(framed(message));
          return;
        }
        reader.text();
        const answer =
          key === API.handshake ? door?.handshake(reader) : door?.authenticate(reader, version);
        if (key === API.authenticate && door?.isKnown === true) this.admissions++;
        const bytes = framed(
          new Writer()
            .int32(correlation)
            .raw(answer ?? noSasl())
            .bytes(),
        );
        if (door?.isRefused === true) client.end(bytes);
        else client.write(bytes);
      }),
    );
    behind.on(
      "data",
      eachFrame(behind, (message) => {
        const correlation = message.readInt32BE(0);
        const key = asked.get(correlation);
        asked.delete(correlation);
        client.write(framed(this.#changed(key, message)));
      }),
    );
  }

  #changed(key: number | undefined, message: Buffer): Buffer {
    if (key === API.versions) return withSasl(message);
    if (key !== API.metadata && key !== API.findCoordinator) return message;
    const [host = "", port = ""] = this.#options.broker.split(":");
    const named = (at: number): Buffer => new Writer().text(host).int32(at).bytes();
    const [there, here] = [named(Number(port)), named(this.#port)];
    for (let at = message.indexOf(there); at >= 0; at = message.indexOf(there, at + 1)) {
      here.copy(message, at);
    }
    return message;
  }
}

const ILLEGAL_SASL_STATE = 34;

/** The answer to a client that wants to authenticate at a port without authentication. */
function noSasl(): Writer {
  return new Writer().int16(ILLEGAL_SASL_STATE).int32(0);
}

/**
 * Adds the SASL APIs to an ApiVersions response (v0 to v2). The count and the APIs follow the
 * correlation ID and error code.
 */
function withSasl(message: Buffer): Buffer {
  const count = message.readInt32BE(6);
  const more = new Writer().int32(count + SASL_VERSIONS.length);
  for (const [key, low, high] of SASL_VERSIONS) more.int16(key).int16(low).int16(high);
  return Buffer.concat([message.subarray(0, 6), more.bytes(), message.subarray(10)]);
}
