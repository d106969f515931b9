/**
 * Access tokens for Google's APIs: of a service account whose key is in a file, or, only where that is switched on, of the
 * account that the machine has.
 *
 * Source: https://developers.google.com/identity/protocols/oauth2/service-account.
 */

import { readFile } from "node:fs/promises";
import { importPKCS8, SignJWT } from "jose";
import { parseJson } from "#lib/formats/json.ts";
import { numberAt, textAt } from "#lib/formats/json-access.ts";
import { readUserText } from "#lib/formats/user-text.ts";
import { type Asking, askCloudJson } from "./request.ts";

/** A token is renewed so long before its end, ms. */
const EXPIRY_MARGIN_MS = 60_000;
const LIFETIME_S = 3_600;
const GRANT = "urn:ietf:params:oauth:grant-type:jwt-bearer";

/** Keeps a token while it is good. */
export class GoogleToken {
  readonly #ask: (asking: Asking) => Promise<unknown>;
  #kept: { readonly token: string; readonly untilMs: number } | undefined;

  private constructor(ask: (asking: Asking) => Promise<unknown>) {
    this.#ask = ask;
  }

  /** `path`: the JSON file that Google gives for the key of a service account; read for each token. */
  static fromFile(path: string, scope: string): GoogleToken {
    return new GoogleToken(async (asking) => {
      const parsed = parseJson(readUserText(await readFile(path), path));
      const key = parsed.ok ? parsed.value : undefined;
      const [issuer, secret, uri] = ["client_email", "private_key", "token_uri"].map((name) =>
        textAt(key, name),
      ) as [string, string, string];
      const url = URL.parse(uri);
      if (issuer === "" || secret === "" || url === null) {
        throw new Error(`${path} is no key of a service account`);
      }
      const seconds = Math.floor(asking.clock.now().ms / 1000);
      const assertion = await new SignJWT({ scope })
        .setProtectedHeader({ alg: "RS256", typ: "JWT" })
        .setIssuer(issuer)
        .setAudience(uri)
        .setIssuedAt(seconds)
        .setExpirationTime(seconds + LIFETIME_S)
        .sign(await importPKCS8(secret, "RS256"));
      return await askCloudJson(
        {
          server: url.origin,
          path: url.pathname,
          method: "POST",
          headers: { "Content-Type": "application/x-www-form-urlencoded" },
          body: new URLSearchParams({ grant_type: GRANT, assertion }).toString(),
        },
        asking,
      );
    });
  }

  /** Asks the machine's metadata service, which is `server`. */
  static fromMachine(server: string): GoogleToken {
    const path = "/computeMetadata/v1/instance/service-accounts/default/token";
    const headers = { "Metadata-Flavor": "Google" };
    return new GoogleToken((asking) => askCloudJson({ server, path, headers }, asking));
  }

  async get(asking: Asking): Promise<string> {
    const nowMs = asking.clock.now().ms;
    if (this.#kept === undefined || nowMs >= this.#kept.untilMs) {
      const answer = await this.#ask(asking);
      const token = textAt(answer, "access_token");
      if (token === "") throw new Error("Google's answer holds no access_token");
      const lifetimeMs = (numberAt(answer, "expires_in") ?? 0) * 1000;
      this.#kept = { token, untilMs: nowMs + lifetimeMs - EXPIRY_MARGIN_MS };
    }
    return this.#kept.token;
  }
}
