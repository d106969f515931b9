/**
 * Credentials for Amazon: keys as they are configured, those of the environment or of a profile in the user's file, or, only
 * where that is switched on, those of the role that the machine has.
 */

import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { textAt } from "#lib/formats/json-access.ts";
import { readUserText } from "#lib/formats/user-text.ts";
import { parseTime } from "#lib/time.ts";
import { type Asking, askCloud, askCloudJson } from "./request.ts";

export interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface AwsCredentials {
  get(asking: Asking): Promise<AwsKeys>;
}

export function givenKeys(keys: AwsKeys): AwsCredentials {
  return { get: () => Promise.resolve(keys) };
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Where Amazon's own programs look first; `undefined`: it has none. */
export function environmentKeys(env: Environment): AwsKeys | undefined {
  const accessKeyId = env["AWS_ACCESS_KEY_ID"] ?? "";
  const secretAccessKey = env["AWS_SECRET_ACCESS_KEY"] ?? "";
  const sessionToken = env["AWS_SESSION_TOKEN"] ?? "";
  if (accessKeyId === "" || secretAccessKey === "") return undefined;
  return { accessKeyId, secretAccessKey, ...(sessionToken === "" ? {} : { sessionToken }) };
}

/** Where they look next. */
export function credentialsFile(env: Environment): string {
  return env["AWS_SHARED_CREDENTIALS_FILE"] || join(homedir(), ".aws", "credentials");
}

/** Read for each request: other programs renew them. */
export function profileKeys(profile: string, path: string): AwsCredentials {
  return {
    async get() {
      const bytes = await readFile(path).catch(() => {
        throw new Error(
          `no keys for Amazon: set access-key and secret-key, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or instance-role = true; ${path} cannot be read`,
        );
      });
      const values = profileIn(readUserText(bytes, path), profile);
      const accessKeyId = values.get("aws_access_key_id") ?? "";
      const secretAccessKey = values.get("aws_secret_access_key") ?? "";
      if (accessKeyId === "" || secretAccessKey === "") {
        throw new Error(`${path} has no keys for profile ${JSON.stringify(profile)}`);
      }
      const sessionToken = values.get("aws_session_token") ?? "";
      return { accessKeyId, secretAccessKey, ...(sessionToken === "" ? {} : { sessionToken }) };
    },
  };
}

/** The keys and values of one `[section]`. */
function profileIn(text: string, profile: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  let section = "";
  for (const line of text.split(/\r?\n/)) {
    const [, name] = /^\s*\[\s*(.*?)\s*\]/.exec(line) ?? [];
    const [, key, value] = /^\s*([^#;=\s]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name !== undefined) section = name;
    else if (section === profile && key !== undefined) values.set(key, value ?? "");
  }
  return values;
}

/** Keys are renewed so long before their end, ms. */
const EXPIRY_MARGIN_MS = 300_000;
const ROLE_PATH = "/latest/meta-data/iam/security-credentials/";

/** Asks the machine's metadata service, which is `server`. */
export class RoleKeys implements AwsCredentials {
  readonly #server: string;
  #kept: { readonly keys: AwsKeys; readonly untilMs: number } | undefined;

  constructor(server: string) {
    this.#server = server;
  }

  async get(asking: Asking): Promise<AwsKeys> {
    const nowMs = asking.clock.now().ms;
    if (this.#kept === undefined || nowMs >= this.#kept.untilMs) {
      this.#kept = await this.#ask(asking);
    }
    return this.#kept.keys;
  }

  async #ask(asking: Asking): Promise<{ readonly keys: AwsKeys; readonly untilMs: number }> {
    const server = this.#server;
    const session = await askCloud(
      {
        server,
        path: "/latest/api/token",
        method: "PUT",
        headers: { "X-aws-ec2-metadata-token-ttl-seconds": "60" },
      },
      asking,
    );
    const headers = { "X-aws-ec2-metadata-token": session.text };
    const { text: role } = await askCloud({ server, path: ROLE_PATH, headers }, asking);
    const path = `${ROLE_PATH}${encodeURIComponent(role.trim().split("\n")[0] ?? "")}`;
    const said = await askCloudJson({ server, path, headers }, asking);
    const keys = {
      accessKeyId: textAt(said, "AccessKeyId"),
      secretAccessKey: textAt(said, "SecretAccessKey"),
      sessionToken: textAt(said, "Token"),
    };
    if (keys.accessKeyId === "") throw new Error("the machine has no role with credentials");
    const end = parseTime(textAt(said, "Expiration"))?.ms ?? 0;
    return { keys, untilMs: end - EXPIRY_MARGIN_MS };
  }
}
