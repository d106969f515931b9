/** A redirect to a sign-in is a failure, and one to the result of the request is a delivery. */

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { isMoved, isSignInPage, isSignInUrl } from "#handlers/http/redirects.ts";
import { shownUrl } from "#handlers/options/secrets.ts";
import { fileOf, group, openFirst } from "../alertmanager/receiver-support.ts";
import { HttpReceiver, open, send, services } from "./support.ts";

let http: HttpReceiver;
beforeEach(() => {
  http = new HttpReceiver();
});
afterEach(() => http.close());

const redirect = (status, Location) => new Response(null, { status, headers: { Location } });
const page = (html) => new Response(html, { headers: { "Content-Type": "text/html" } });
const FORM = `<form><input name=p type="password"></form>`;
const THANKS = `<html><title>Login failures - created</title><a href="/login">Sign in</a></html>`;

const webhook = (url, headers = {}) => {
  const values = Object.entries(headers).map(([name, value]) => [name, { secrets: [value] }]);
  const http_config = { http_headers: Object.fromEntries(values) };
  return openFirst(fileOf("webhook", { url, http_config }), services());
};
const post = (url, headers = {}) => open("post", { url, headers }, services());

/** Posts to `/hook`, which redirects to `location`. `target` responds to all other paths. */
function notify(handlerOf, status, location, target) {
  http.answer = (request) =>
    request.path === "/hook" ? redirect(status, location) : target(request);
  return send(handlerOf(`${http.url}/hook`), { groupNotification: group() });
}

describe.each([
  ["a route's webhook", webhook],
  ["a post handler", post],
])("%s", (_, handlerOf) => {
  test.each([301, 302, 303, 307, 308])("a %i to a sign-in page is a failure", async (status) => {
    for (const [location, html] of [
      ["/users/sign_in", "<div id=app></div>"],
      ["/portal", FORM],
    ]) {
      expect(await notify(handlerOf, status, location, () => page(html))).toEqual({
        kind: "rejected",
        error: expect.stringMatching(
          new RegExp(`${status}, a redirect to .*${location}, .* sign-in`),
        ),
      });
    }
  });

  test.each([
    [302, "rejected"],
    [303, "failed"],
  ])("a %i whose target redirects to a sign-in is %s", async (status, kind) => {
    const target = ({ path }) => (path === "/gate" ? redirect(302, "/sso/start") : page("..."));
    expect((await notify(handlerOf, status, "/gate", target)).kind).toBe(kind);
  });

  test.each([
    [302, "JSON", () => Response.json({ ok: true })],
    [303, "a page", () => page(THANKS)],
    [303, "missing", () => new Response("", { status: 404 })],
    [303, "broken", () => new Response("", { status: 500 })],
    [303, "a loop", () => redirect(302, "/done")],
  ])("a %i to a result that is %s is a delivery", async (status, _what, target) => {
    expect(await notify(handlerOf, status, "/done", target)).toEqual({ kind: "sent" });
    expect(http.received.filter(({ method }) => method === "POST")).toHaveLength(1);
  });

  test.each([
    [405, "rejected"],
    [503, "retry"],
  ])("a 302 to a target with status %i is a failure", async (status, kind) => {
    const outcome = await notify(handlerOf, 302, "/new", () => new Response("", { status }));
    expect(outcome).toEqual({ kind, error: expect.stringContaining(`with status ${status}`) });
  });

  test("a 302 to another spelling of the address is a failure", async () => {
    const outcome = await notify(handlerOf, 302, "/hook/", () => new Response("ok"));
    expect(outcome).toEqual({ kind: "rejected", error: expect.stringContaining("would lose") });
  });

  test("a receiver that has moved to a path like a sign-in's gets the message", async () => {
    const outcome = await notify(handlerOf, 308, "/auth/hook", () => new Response("ok"));
    expect(outcome).toEqual({ kind: "sent" });
    expect(http.received.map(({ method }) => method)).toEqual(["POST", "POST"]);
  });

  test("the error shows no secret of the target", async () => {
    const location = `${http.url.replace("//", "//me:hunter@")}/login/a1b2c3d4;s=abc?key=sesame`;
    const { error } = await notify(handlerOf, 302, location, () => page(FORM));
    expect(error).toEndWith(`redirect to ${http.url}/login/***, which is a sign-in page`);
  });

  test("a result on another host gets no credentials", async () => {
    const other = new HttpReceiver();
    try {
      const withKey = (url) => handlerOf(url, { "X-Api-Key": "sesame" });
      expect((await notify(withKey, 303, `${other.url}/done`, page)).kind).toBe("sent");
      const keys = [...http.received, ...other.received].map(({ headers }) => headers["x-api-key"]);
      expect(keys).toEqual(["sesame", undefined]);
    } finally {
      other.close();
    }
  });
});

test("a 302 to an ordinary page is a delivery for a route, and a failure for post", async () => {
  expect((await notify(webhook, 302, "/done", () => page(THANKS))).kind).toBe("sent");
  expect((await notify(post, 302, "/done", () => page(THANKS))).kind).toBe("rejected");
});

test("another integration's redirect to a sign-in is a failure, whatever it responds", async () => {
  const slack = (api_url) => openFirst(fileOf("slack", { api_url }), services());
  expect((await notify(slack, 302, "/login", () => new Response("ok"))).kind).toBe("rejected");
});

const FROM = new URL("http://hooks.test/auth/pager");

test.each([
  ["/oauth2/start", true],
  ["/Login.aspx", true],
  ["https://accounts.example.test/", true],
  ["/gate?next=%2Fauth%2Fpager", true],
  ["https://id.test/a?client_id=1&redirect_uri=x", true],
  ["/auth/done", false],
  ["/tickets/login-failures", false],
  ["/authors/7?next=/tickets", false],
])("%s is the address of a sign-in: %p", (target, expected) => {
  expect(isSignInUrl(FROM, new URL(target, FROM))).toBe(expected);
});

test.each([
  ["<title>Sign in to your account</title>", true],
  ["<TITLE>\n Wiki | Log In\n</TITLE>", true],
  ["<input type=password>", true],
  [THANKS, false],
])("%j is a sign-in page: %p", (html, expected) => {
  expect(isSignInPage(html)).toBe(expected);
});

test.each([
  ["https://hooks.test/auth/pager", true],
  ["http://new.test/auth/pager", true],
  ["/auth/pager?saved=1", false],
  ["/auth/pager/17", false],
])("%s is the same webhook at another address: %p", (target, expected) => {
  expect(isMoved(FROM, new URL(target, FROM))).toBe(expected);
});

test("a relative target is shown without its query", () => {
  expect(shownUrl("/next?token=abc#x")).toBe("/next");
});
