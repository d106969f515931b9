/**
 * Redacts secrets and personal contact details for users who have only the `read` permission.
 *
 * One rule applies to scripts, vars, handler options and contact methods. A string is redacted
 * - when its name marks it as secret: `.token('k')`, `var apiKey`, the argument after `--password`;
 * - when it lets anyone notify a person: a phone number or an ntfy topic;
 * - when it looks like a generated token.
 * Other strings lose the secrets inside them: in URLs, `token=k` and `Authorization: k`.
 *
 * A short secret without a name looks like any other word, and stays readable.
 */

import { canSeeSecrets, type Principal } from "#auth/permissions.ts";
import { isSecretName, MASK, redactUrl } from "#lib/http/redact-url.ts";
import { parsePhoneNumber } from "#lib/input/phone-number.ts";

type Vars = Readonly<Record<string, unknown>>;

/** Options that are private although their names do not say so, by handler kind. */
const PRIVATE_OPTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  [
    "alertmanager-receiver",
    ["url", "api_url", "webhook_url", "proxy_connect_header", "phone_number"],
  ],
  ["ntfy", ["topic"]],
  ["twilio", ["text", "call"]],
]);

/** Returns the options of a handler or contact method of this kind, as the user may see them. */
export function optionsFor<T>(user: Principal, kind: string, options: T): T {
  if (canSeeSecrets(user)) return options;
  return redactValue(options, false, PRIVATE_OPTIONS.get(kind)) as T;
}

/** Returns the vars of a script as the user may see them. Each has a `type` and a `value`. */
export function varsFor(user: Principal, vars: Vars, script: string): Vars {
  if (canSeeSecrets(user) || Object.keys(vars).length === 0) return vars;
  const { secretVars } = redactScript(script);
  const redactVar = (variable: Vars, isSecret: boolean): Vars => {
    const { value } = variable;
    if (!Array.isArray(value)) return { ...variable, value: redactValue(value, isSecret) };
    const items = value.map((item: Vars, i) =>
      redactVar(item, isSecret || namesSecret(value[i - 1]?.value)),
    );
    return { ...variable, value: items };
  };
  return Object.fromEntries(
    Object.entries(vars).map(([name, variable]) => [
      name,
      redactVar(Object(variable), isSecretName(name) || secretVars.has(name)),
    ]),
  );
}

/** Returns a script, or an error that quotes one, as the user may see it. */
export function scriptFor(user: Principal, script: string): string {
  return canSeeSecrets(user) ? script : redactScript(script).text;
}

function redactValue(value: unknown, isSecret: boolean, also: readonly string[] = []): unknown {
  if (typeof value === "string")
    return isRedactedWhole(value, isSecret) ? MASK : redactInside(value);
  if (Array.isArray(value)) {
    return value.map((item, i) => redactValue(item, isSecret || namesSecret(value[i - 1])));
  }
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      name,
      redactValue(item, isSecret || isSecretName(name) || also.includes(name.toLowerCase()), also),
    ]),
  );
}

/** True for a list item that marks the next one as secret: `--token`, `-u`, `Authorization`. */
function namesSecret(item: unknown): boolean {
  if (typeof item !== "string" || !/^[\w-]{1,64}$/.test(item)) return false;
  // A plain lowercase word is more likely the name of a tag, as in `groupBy('token', 'host')`.
  if (/^[a-z_]+$/.test(item) && item !== "authorization") return false;
  return isSecretName(item) || /^(-u|--user|--?pass|--?pwd)$/.test(item);
}

function isPhoneNumber(text: string): boolean {
  return text.includes("+") && parsePhoneNumber(text).ok;
}

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

function looksGenerated(text: string): boolean {
  if (!/^[\w+=:-]{16,}$/.test(text)) return false;
  const isRandom = (run: string): boolean => /\d/.test(run) && /[a-z]/i.test(run);
  return UUID.test(text) || (text.match(/[a-z\d]{16,}/gi) ?? []).some(isRandom);
}

function isRedactedWhole(text: string, isSecret: boolean): boolean {
  return text !== "" && (isSecret || isPhoneNumber(text) || looksGenerated(text));
}

// The bounds in these patterns keep the time linear in the length of the text.

/** Template actions in a URL may contain spaces. */
const URL_IN_TEXT = /\b[a-z][a-z0-9+.-]{0,20}:\/\/(?:\{\{.*?\}\}|[^\s'"\\])*/gi;

/** Each pattern captures a prefix that is kept, and the name in it. The rest is the value. */
const NAMED_VALUES = [
  // --token=k
  /(([\w-]{1,64})=)(?:"[^"\n]{1,999}"|(?![='"\s])[^\s'",;&)]+)/g,
  // --token k
  /(?<![\w-])((--[\w-]{1,64}) {1,9})(?!-)[^\s'"]+/g,
  // Authorization: Bearer k, and "token": "k"
  /(?<![\w/.-])(([\w-]{1,64})"?: {0,9}"?(?:(?:Bearer|Basic|Token) )?)(?!\{\{)[^\s'",;]+/g,
];

function redactInside(text: string): string {
  return NAMED_VALUES.reduce(
    (redacted, pattern) =>
      redacted.replace(pattern, (whole, prefix: string, name: string) =>
        isSecretName(name) ? `${prefix}${MASK}` : whole,
      ),
    text.replace(URL_IN_TEXT, redactUrl),
  );
}

/**
 * The tokens of a script that decide whether a string is secret. This is not the TICKscript lexer,
 * because comments, broken scripts and error messages are redacted too. A quote that follows a
 * letter is an apostrophe. The groups are a string literal, a word, and the `(` or `=` after it.
 */
const CODE_TOKEN =
  /(?<!\w)('{3}[\s\S]*?'{3}|'(?:\\[\s\S]|[^'\\])*')|"(?:\\.|[^"\\\n])*"|\b(\w+)(\s{0,9}(?:\(|=(?![=~])))?/g;
const SCRIPT_TOKEN = new RegExp(`//.*|${CODE_TOKEN.source}`, "g");

/** Finds `.token('k')` even after a stray quote has put the tokens out of step. */
const NAMED_LITERAL = /\b((\w{1,64})\s*[(=]\s*)'(?:\\[\s\S]|[^'\\])+'/g;

interface RedactedScript {
  readonly text: string;
  /** The vars that the script uses in the place of a secret. */
  readonly secretVars: ReadonlySet<string>;
}

function redactScript(script: string): RedactedScript {
  const secretVars = new Set<string>();
  // A var is declared before the use that shows it to be secret, so the first pass only collects.
  const first = redactLiterals(script, secretVars);
  const text = (secretVars.size === 0 ? first : redactLiterals(script, secretVars)).replace(
    NAMED_LITERAL,
    (whole, prefix: string, name: string) => (isSecretName(name) ? `${prefix}'${MASK}'` : whole),
  );
  return { text: redactInside(text), secretVars };
}

/** Adds to `secretVars` the vars that stand where a string would be redacted. */
function redactLiterals(script: string, secretVars: Set<string>): string {
  let privateOptions: readonly string[] = [];
  /** Within the arguments of a secret property, or the value of a secret var. */
  let inSecret = false;
  let previous = "";
  const redactToken = (token: string, literal?: string, word?: string, opens?: string): string => {
    const isSecret = inSecret || namesSecret(previous);
    if (literal !== undefined) {
      previous = literal.replace(/^'{1,3}|'{1,3}$/g, "");
      return isRedactedWhole(previous, isSecret) ? `'${MASK}'` : token;
    }
    if (word === undefined) return token;
    previous = "";
    if (opens === undefined) {
      if (word === "var") inSecret = false;
      else if (isSecret) secretVars.add(word);
      return token;
    }
    privateOptions = PRIVATE_OPTIONS.get(word) ?? (word === "alert" ? [] : privateOptions);
    inSecret = isSecretName(word) || privateOptions.includes(word) || secretVars.has(word);
    return token;
  };
  return script.replace(SCRIPT_TOKEN, (token, literal, word, opens) => {
    if (!token.startsWith("//")) return redactToken(token, literal, word, opens);
    // A comment is scanned by itself, so that a stray quote in it cannot shift the code after it.
    const outer = { inSecret, previous };
    const comment = token.replace(CODE_TOKEN, redactToken);
    ({ inSecret, previous } = outer);
    return comment;
  });
}
