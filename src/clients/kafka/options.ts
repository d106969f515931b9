/** The options that producers and consumers of a Kafka cluster have in common: brokers, TLS and credentials. */

import type { KafkaConfig, SASLOptions } from "kafkajs";
import type { Clock } from "#lib/clock.ts";
import { type OauthSettings, OauthToken } from "../oauth-token.ts";
import { readTlsFiles, type TlsFiles } from "../tls-files.ts";
import { brokerForLibrary, hostOfLibrary } from "./addresses.ts";

export interface KafkaCluster {
  /** `host:port` or `[address]:port` each, port 9092 when it is missing; at least one. */
  readonly brokers: readonly string[];
  /** Of connecting and of each request, ms. */
  readonly timeoutMs: number;
  /** `undefined` = plain text. */
  readonly tls: TlsFiles | undefined;
  readonly sasl: KafkaSasl | undefined;
}

export type KafkaSasl =
  | {
      readonly mechanism: "plain" | "scram-sha-256" | "scram-sha-512";
      readonly username: string;
      readonly password: string;
    }
  | {
      readonly mechanism: "oauthbearer";
      /** A token that does not change, or how to get one. */
      readonly token: string | OauthSettings;
      readonly extensions: Readonly<Record<string, string>>;
    };

/** Pause between the library's own attempts to find a broker that answers, ms. */
const NEXT_BROKER_MS = 50;

/** Attempts of the library in one go; more brokers than this are not all asked at once. */
const BROKER_ATTEMPTS_MAX = 8;

/** Builds the library's options for a cluster. Rejects with a refusal for invalid addresses and for files that cannot be read. */
export async function kafkaOptions(cluster: KafkaCluster, clock: Clock): Promise<KafkaConfig> {
  const { logLevel, socketFactory } = await import("./kafkajs-patches.ts");
  const open = socketFactory();
  const { brokers, timeoutMs, tls, sasl } = cluster;
  const retries = Math.min(brokers.length, BROKER_ATTEMPTS_MAX);
  return {
    clientId: "kapacitor",
    brokers: brokers.map(brokerForLibrary),
    socketFactory: ({ host, ...others }) => open({ host: hostOfLibrary(host), ...others }),
    connectionTimeout: timeoutMs,
    authenticationTimeout: timeoutMs,
    requestTimeout: timeoutMs,
    logLevel: logLevel.NOTHING,
    logCreator: () => () => {},
    retry: { retries, initialRetryTime: NEXT_BROKER_MS, maxRetryTime: 4 * NEXT_BROKER_MS },
    ...(tls === undefined ? {} : { ssl: { ...(await readTlsFiles(tls)) } }),
    ...(sasl === undefined ? {} : { sasl: saslOptions(sasl, clock) }),
  };
}

function saslOptions(sasl: KafkaSasl, clock: Clock): SASLOptions {
  if (sasl.mechanism !== "oauthbearer") {
    const { mechanism, username, password } = sasl;
    return { mechanism, username, password };
  }
  const { token, extensions } = sasl;
  const source = typeof token === "string" ? undefined : new OauthToken(token, clock);
  return {
    mechanism: "oauthbearer",
    oauthBearerProvider: async () => {
      const value = source === undefined ? String(token) : await source.get();
      const answer = { value, extensions };
      return answer;
    },
  };
}
