/**
 * Addresses as people may see them: without what proves who asks.
 *
 * Passwords stand before the host; keys stand behind names in the query (`sig=`, `token=`), and in the paths of webhooks, whose
 * address is all that somebody needs to post there.
 */

export const MASK = "REDACTED";

const PARTS = /^([a-z][a-z0-9+.-]*:\/\/)([^/?#]*)([^?#]*)(\?[^#]*)?(#.*)?$/is;

/** Names of query values that are keys; `code` is that of Azure's functions. */
const SECRET_NAME = /auth(?!or(?!i))|code$|credential|key|pass|pwd|secret|sig|token/i;

/** The text with masks in place of keys; as it is when it is no address. */
export function maskedAddress(text: string): string {
  const [, scheme = "", authority = "", path = "", query = "", rest = ""] = PARTS.exec(text) ?? [];
  if (scheme === "") return text;
  return `${scheme}${maskedUser(authority)}${maskedPath(path)}${maskedQuery(query)}${rest}`;
}

/** Names of what holds a key whole: headers, and options such as `routing-key`; `incident-key` names an incident. */
const KEY_NAME =
  /auth(?!or(?!i))|cookie|credential|passw|secret|signature|token|(^|api|[-_])(?<!(class|incident|message|thread)[-_])key$/i;

/** Also in the letters of scripts: `routingKey`. */
export function isKeyName(name: string): boolean {
  return KEY_NAME.test(name.replace(/([a-z])([A-Z])/g, "$1-$2"));
}

/** Any JSON value without keys: those in its addresses, and members whose names say that they are some. */
export function maskedValue(value: unknown): unknown {
  if (typeof value === "string") return maskedAddress(value);
  if (Array.isArray(value)) return value.map(maskedValue);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]: [string, unknown]) => {
      const isKey = typeof item === "string" && item !== "" && isKeyName(name);
      return [name, isKey ? MASK : maskedValue(item)];
    }),
  );
}

function maskedUser(authority: string): string {
  const at = authority.lastIndexOf("@");
  if (at < 0) return authority;
  const [user = "", ...password] = authority.slice(0, at).split(":");
  const shown = password.length === 0 && isToken(user) ? MASK : user;
  return `${shown}${password.length === 0 ? "" : `:${MASK}`}${authority.slice(at)}`;
}

/** The token in a webhook path of Discord, Slack or Teams, which is a secret whatever it looks like. */
const WEBHOOK_TOKEN =
  /(\/api\/(?:v\d+\/)?webhooks\/\d+\/|\/services\/T\w+\/B\w+\/|\/IncomingWebhook\/)[^/{]+/;

function maskedPath(path: string): string {
  return path
    .replace(WEBHOOK_TOKEN, `$1${MASK}`)
    .split("/")
    .map((word) => (isToken(word) ? MASK : word))
    .join("/");
}

function maskedQuery(query: string): string {
  return query.replace(/([?&;])([^=&;]*)=([^&;]*)/g, (pair, before: string, name: string, value) =>
    value !== "" && (SECRET_NAME.test(name) || isToken(decoded(value)))
      ? `${before}${name}=${MASK}`
      : pair,
  );
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Long, and no words that somebody has written: what stands in templates is none, either. */
function isToken(word: string): boolean {
  if (word.length < 16 || /[{}\s]/.test(word)) return false;
  // Numbers name things, such as a channel.
  if (/^\d+$/.test(word)) return false;
  return /\d/.test(word) || (word.length >= 24 && /[A-Z]/.test(word) && /[a-z]/.test(word));
}
