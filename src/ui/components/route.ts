/**
 * Parses and builds hash routes such as `#event?topic=disk&id=…`. The server serves a single URL,
 * so the UI works under any path prefix.
 */

export interface Route {
  /** Defaults to `alerts`. */
  readonly page: string;
  readonly query: URLSearchParams;
}

export function parseRoute(hash: string): Route {
  const [page = "", query = ""] = hash.replace(/^#/, "").split(/\?(.*)/s);
  return { page: page === "" ? "alerts" : page, query: new URLSearchParams(query) };
}

/** Builds the link to a page. Empty parameters are omitted. */
export function linkTo(page: string, query: Readonly<Record<string, string>> = {}): string {
  const words = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ""));
  const text = words.toString();
  return text === "" ? `#${page}` : `#${page}?${text}`;
}

/** Builds a link to the same page with updated parameters. Empty parameters are removed. */
export function linkWithParams(
  { page, query }: Route,
  words: Readonly<Record<string, string>>,
): string {
  return linkTo(page, { ...Object.fromEntries(query), ...words });
}
