/** `/docs`: the manual of this very program. It contains nothing about the server, so nobody has to log in for it. */

import { notFound } from "../errors.ts";
import type { RequestPath } from "../middleware/request-path.ts";
import { GUARDS } from "./policy.ts";

const ROOT = "/docs";

/** Undefined for requests that mean something else. Throws `ApiError` for a page that is not there. */
export async function answerManual(
  method: string,
  { path, query }: RequestPath,
): Promise<Response | undefined> {
  if (method !== "GET" || !(path === ROOT || path.startsWith(`${ROOT}/`))) return undefined;
  const place = path.slice(ROOT.length + 1);
  // Links between pages are relative, also below a path of a reverse proxy.
  if (place === "") {
    const Location = path === ROOT ? "docs/README.md" : "README.md";
    return new Response(null, { status: 302, headers: { Location } });
  }
  const [{ PAGES }, { FILES, PICTURES }, { htmlPage, searchPage, ASKED_FOR, SEARCH }] =
    await Promise.all([
      import("#manual/pages.ts"),
      import("#manual/files.ts"),
      import("#manual/html-page.ts"),
    ]);
  if (place === SEARCH) return html(searchPage(new URLSearchParams(query).get("q") ?? ""));
  const part = ASKED_FOR.get(place);
  if (part !== undefined) return answer(part.text, part.type);
  const picture = PICTURES.get(place);
  if (picture !== undefined) return answer(picture.content, picture.type);
  const file = FILES.get(place);
  if (file !== undefined) return new Response(file, { headers: GUARDS });
  const { MOVED_PAGES } = await import("#manual/moved.ts");
  const moved = MOVED_PAGES.get(place);
  if (moved !== undefined) return new Response(null, { status: 301, headers: { Location: moved } });
  const text = PAGES.get(place);
  if (text === undefined) throw notFound();
  return html(htmlPage(text, place));
}

const html = (page: string): Response => answer(page, "text/html; charset=utf-8");

function answer(content: string | Blob, type: string): Response {
  return new Response(content, { headers: { "Content-Type": type, ...GUARDS } });
}
