/**
 * Explains why Kafka refuses a connection, and names the setting to check: the keys of `[[kafka]]` and `[[kafka-input]]`
 * are the same.
 */

import { errorMessage } from "#lib/errors.ts";
import { textOf, troubleText } from "../send-error.ts";
import { shownBroker } from "./addresses.ts";

/** The error inside the library's "gave up" and "will not repeat" wrappings. */
export function rootOf(error: unknown): unknown {
  let at = error;
  // Wrappings are at most a few deep; the bound only guards against a ring.
  for (let depth = 0; depth < 8; depth++) {
    if (!(at instanceof Error)) return at;
    const wraps = /^KafkaJS(NumberOfRetriesExceeded|NonRetriableError)$/.test(at.name);
    if (!wraps || at.cause === undefined || at.cause === null) return at;
    at = at.cause;
  }
  return at;
}

/** By what was said: what to do about it, and plainer words for what it means. The first that fits counts. */
const ADVICE: readonly (readonly [said: RegExp, advice: string, plain?: string])[] = [
  [/unknown authority|self-signed/, "set ssl-ca to the file of the authority that signed it"],
  [/another name/, "write the broker's name in brokers as the certificate has it"],
  [/CERTIFICATE_REQUIRED/, "set ssl-cert and ssl-key", "TLS: the broker wants a certificate of us"],
  [/_ALERT_/, "check ssl-cert and ssl-key", "TLS: the broker does not take our certificate"],
  [/before secure TLS/, "check the port, or leave out use-ssl", "the broker speaks no TLS there"],
  [/^SASL OAUTHBEARER .*failed/, "check sasl-access-token, or the keys sasl-oauth-*"],
  [/^SASL .* failed/, "check sasl-username and sasl-password"],
  [
    /^UNSUPPORTED_SASL_MECHANISM/,
    "set sasl-mechanism to another",
    "the broker does not offer this SASL mechanism",
  ],
  [
    /^ILLEGAL_SASL_STATE/,
    "check the port, or leave out the keys sasl-*",
    "the broker asks for no password there",
  ],
  [
    /^Closed connection/,
    "if that lasts, it wants TLS (use-ssl) or a password (sasl-*)",
    "the broker closed the connection",
  ],
];

export function kafkaTroubleText(error: unknown): string {
  const root = rootOf(error);
  const [type, broker, message] = [
    textOf(root, "type"),
    shownBroker(textOf(root, "broker")),
    errorMessage(root),
  ];
  const text = type === "" ? troubleText(root) : `${type}: ${troubleText(root)}`;
  const known = ADVICE.find(([said]) => said.test(text) || said.test(message));
  if (known === undefined) return text;
  const [, advice, plain = text] = known;
  return `${broker === "" ? "" : `${broker}: `}${plain}; ${advice}`;
}
