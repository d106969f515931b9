/** Receivers on one host do not wait for each other, unless they are the same account. */

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { RECEIVER_REQUESTS_MAX } from "#handlers/limits.ts";
import { until } from "#test/support/until.ts";
import { fileOf, group, openFirst } from "../alertmanager/receiver-support.ts";
import { HttpReceiver, open, send, services } from "./support.ts";

let http: HttpReceiver;
beforeEach(() => {
  http = new HttpReceiver();
});
afterEach(() => http.close());

const post = (path, headers = {}) => open("post", { url: http.url + path, headers }, services());
const integration = (type, config) => openFirst(fileOf(type, config), services());
const webhook = (path, http_config = {}) =>
  integration("webhook", { url: http.url + path, http_config });
const notify = (handler) => send(handler, { groupNotification: group() });

describe.each([
  ["webhooks with different paths", (name) => webhook(`/${name}`)],
  ["webhooks with different queries", (name) => webhook(`/?team=${name}`)],
  ["webhooks with different tokens", (name) => webhook("/", { bearer_token: name })],
  ["post handlers with different paths", (name) => post(`/${name}`)],
  ["post handlers with different keys", (name) => post("/", { "X-Api-Key": name })],
  ["PagerDuty keys", (name) => integration("pagerduty", { url: http.url, routing_key: name })],
  [
    "Teams channels",
    (name) =>
      open(
        "teams",
        { "channel-url": `${http.url}/${name}` },
        services({ teams: { enabled: true } }),
      ),
  ],
])("%s", (_, handlerOf) => {
  test("one is notified while the other hangs in a storm", async () => {
    const release = Promise.withResolvers<void>();
    http.answer = async (request) => {
      if (JSON.stringify(request).includes("stuck")) await release.promise;
      return new Response(null, { status: 202 });
    };
    const stuck = handlerOf("stuck");
    const storm = Array.from({ length: RECEIVER_REQUESTS_MAX + 16 }, () => notify(stuck));
    try {
      await until(
        "the storm fills its share",
        () => http.received.length === RECEIVER_REQUESTS_MAX,
      );
      expect(await notify(handlerOf("pager"))).toEqual({ kind: "sent" });
      expect(http.received).toHaveLength(RECEIVER_REQUESTS_MAX + 1);
    } finally {
      release.resolve();
      await Promise.all(storm);
    }
  });

  test("only handlers for the same one share a rate limit", () => {
    const [a, again, b] = ["a", "a", "b"].map((name) => handlerOf(name).receiver());
    expect(again).toBe(a);
    expect(b).not.toBe(a);
  });
});

test("a header that is no credential does not split a rate limit", () => {
  expect(post("/", { "X-Source": "a" }).receiver()).toBe(post("/").receiver());
});
