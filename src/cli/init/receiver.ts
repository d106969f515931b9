/** Derives the kind of receiver and its configuration section from a URL or email address. */

export interface Receiver {
  /** The handler kind, which is also the name of its section and service test. */
  readonly kind: string;
  /** `[[slack]]` instead of `[slack]`. */
  readonly isList: boolean;
  readonly settings: Readonly<Record<string, string | number | readonly string[]>>;
}

/** Invalid input to `init`. The message says what is expected. */
export class InitError extends Error {
  override name = "AnswerError";
}

interface Webhook {
  readonly kind: string;
  readonly isList?: true;
  /** The configuration key for the URL. */
  readonly key: string;
  /** Matches the service's webhook hosts. Omitted for self-hosted services. */
  readonly host?: RegExp;
}

const WEBHOOKS: readonly Webhook[] = [
  { kind: "slack", isList: true, key: "url", host: /(^|\.)slack\.com$/ },
  { kind: "discord", isList: true, key: "url", host: /(^|\.)discord(app)?\.com$/ },
  { kind: "googlechat", key: "url", host: /^chat\.googleapis\.com$/ },
  { kind: "teams", key: "channel-url", host: /\.(office|logic\.azure|powerplatform)\.com$/ },
  { kind: "mattermost", key: "url" },
];

const NTFY = "ntfy";
const KINDS = [...WEBHOOKS.map(({ kind }) => kind), NTFY];
const RECEIVER_HINT =
  `use an email address, or KIND=URL where KIND is one of ${KINDS.join(", ")}. Other ` +
  "receivers, such as telegram or pagerduty2, need more settings: use kapacitor config set " +
  "once the daemon is running";

const SMTP_PORT = 25;

/**
 * Accepts `https://hooks.slack.com/…`, `mattermost=https://…` or `you@example.com`. Throws
 * `InitError`.
 */
export function readReceiver(text: string, mailServer = ""): Receiver {
  const given = text.trim();
  const [, named, rest = ""] = /^([a-z0-9]+)=(.*)$/s.exec(given) ?? [];
  if (named === undefined && /^[^\s@/:]+@[^\s@/:]+$/.test(given)) return mail(given, mailServer);
  const url = URL.parse(named === undefined ? given : rest);
  if (url === null || !/^https?:$/.test(url.protocol)) {
    const isBare = /^[\w-]+(\.[\w-]+)+(:\d+)?\//.test(given);
    const hint = isBare ? `use https://${given}` : RECEIVER_HINT;
    throw new InitError(`${JSON.stringify(given)} is not a valid receiver address; ${hint}`);
  }
  if (named === NTFY || (named === undefined && url.hostname === "ntfy.sh")) return ntfy(url);
  const webhook = WEBHOOKS.find(({ kind, host }) =>
    named === undefined ? host?.test(url.hostname) : kind === named,
  );
  if (webhook === undefined) {
    const what = named ?? url.hostname;
    throw new InitError(`${what} is not a known receiver; ${RECEIVER_HINT}`);
  }
  const { kind, isList = false, key } = webhook;
  return { kind, isList, settings: { [key]: url.href } };
}

function ntfy(url: URL): Receiver {
  const topic = url.pathname.replace(/^\/+|\/+$/g, "");
  if (topic === "") throw new InitError(`${url.href} has no topic; use ${url.origin}/TOPIC`);
  return { kind: NTFY, isList: false, settings: { url: url.origin, topic } };
}

/** `server` is `host`, `host:port` or `smtp://user:password@host:port`. Empty means localhost. */
function mail(to: string, server: string): Receiver {
  const text = server.trim() || "localhost";
  const url = URL.parse(/^[a-z]+:\/\//i.test(text) ? text : `smtp://${text}`);
  if (url === null || !/^smtps?:$/.test(url.protocol) || url.hostname === "") {
    throw new InitError(
      `${JSON.stringify(text)} is not a valid SMTP server; use HOST:PORT or smtp://USER:PASSWORD@HOST:PORT`,
    );
  }
  const [username, password] = [url.username, url.password].map(decodeURIComponent);
  const port = Number(url.port) || (url.protocol === "smtps:" ? 465 : SMTP_PORT);
  const settings = {
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port,
    ...(username ? { username, password: password ?? "" } : {}),
    // Most servers accept only the authenticated user as the sender.
    from: username?.includes("@") === true ? username : to,
    to: [to],
  };
  return { kind: "smtp", isList: false, settings };
}
