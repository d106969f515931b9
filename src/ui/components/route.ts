/**
 * Reads the page to show from the part of the address behind `#`: `#event?topic=disk&id=…`. The server sees one address only, so
 * the pages work wherever a proxy puts them.
 */

export interface Place {
  /** `alerts` where none is named. */
  readonly page: string;
  readonly query: URLSearchParams;
}

export function placeOf(hash: string): Place {
  const [page = "", query = ""] = hash.replace(/^#/, "").split(/\?(.*)/s);
  return { page: page === "" ? "alerts" : page, query: new URLSearchParams(query) };
}

/** An address of a page; words without a value are left out. */
export function linkTo(page: string, query: Readonly<Record<string, string>> = {}): string {
  const words = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ""));
  const text = words.toString();
  return text === "" ? `#${page}` : `#${page}?${text}`;
}

/** The same page with other words; those that are empty go. */
export function changed({ page, query }: Place, words: Readonly<Record<string, string>>): string {
  return linkTo(page, { ...Object.fromEntries(query), ...words });
}
