/**
 * The web pages at the server's root, from the files inside the binary. Nothing is read before somebody looks.
 *
 * Clients that ask for `/` and do not accept HTML (checks of load balancers, old clients) get the same answer as without the
 * pages. All addresses in the pages are relative, so the pages also work below a path of a reverse proxy.
 */

import { UNPACKED } from "../response.ts";
import { GUARDS, guardsWith } from "./policy.ts";

/** Finds the packed bytes of a file by its place below the root. */
export type PageFiles = (place: string) => Promise<Uint8Array<ArrayBuffer> | undefined>;

const TYPES: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};

/** People type the name of a page behind the server's: it stands behind a `#`. */
const TYPED = /^\/(alerts|oncall|silences|history|tasks|handlers|cluster|log|config|users)$/;

/** The page or one of its files, or `undefined` when the request is for something else. */
export async function answerPage(
  { method, headers }: Request,
  path: string,
  files: PageFiles | undefined,
): Promise<Response | undefined> {
  if (files === undefined || method !== "GET") return undefined;
  const isBrowser = headers.get("accept")?.includes("text/html") === true;
  const typed = isBrowser ? TYPED.exec(path)?.[1] : undefined;
  if (typed !== undefined)
    return new Response(null, { status: 302, headers: { Location: `./#${typed}` } });
  const isPage = path === "/" && isBrowser;
  if (!isPage && !path.startsWith("/ui/")) return undefined;
  const place = isPage ? "index.html" : path.slice(1);
  const packed = await files(place);
  if (packed === undefined) return undefined;
  const takesPacked = headers.get("accept-encoding")?.includes("gzip") === true;
  return new Response(takesPacked ? packed : Bun.gunzipSync(packed), {
    headers: {
      "Content-Type": TYPES[place.slice(place.lastIndexOf(".") + 1)] ?? "text/plain",
      ...(isPage ? guardsWith(styleIn(packed), true) : GUARDS),
      // The hash in a file's name changes with its content.
      "Cache-Control": isPage ? "no-cache" : "public, max-age=31536000, immutable",
      Vary: "Accept, Accept-Encoding",
      [UNPACKED]: "1",
      ...(takesPacked ? { "Content-Encoding": "gzip" } : {}),
    },
  });
}

/** The styles of what is seen before the style sheet has come. */
function styleIn(page: Uint8Array<ArrayBuffer>): string {
  const html = new TextDecoder().decode(Bun.gunzipSync(page));
  return /<style>(.*?)<\/style>/s.exec(html)?.[1] ?? "";
}

/** Those inside the program; when it runs from source, those of `./scripts/dev`. */
export const embeddedPages: PageFiles = async (place) => {
  const path = (await places())[place];
  return path === undefined ? undefined : Bun.file(path).bytes();
};

async function places(): Promise<Readonly<Record<string, string>>> {
  try {
    return (await import("kapacitor:pages")).default;
  } catch {
    // Run from source, where only `./scripts/dev` has them.
    return {};
  }
}
