import { expect, test } from "bun:test";
import { declaredSections, loadConfig } from "#config/load.ts";
import { ADDRESS_KEY, PATH_KEY } from "#config/overrides/host-uses.ts";
import { actionOf } from "#config/overrides/override-action.ts";
import { ConfigService } from "#config/overrides/overrides.ts";
import { fakeServices } from "#test/http/support/fake-services.ts";

const keys = declaredSections()
  .filter(({ overridable }) => overridable)
  .flatMap(({ fields }) => Object.entries(fields))
  .filter(([, { shape }]) => shape.kind.startsWith("text"));
const unclassified = (looksLike, isClassified) =>
  [
    ...new Set(
      keys
        .filter(([key, { doc }]) => looksLike(key, doc) && !isClassified.test(key))
        .map(([key]) => key),
    ),
  ].sort();

test("each key that looks like a path of the server is classified as one, or listed here", () => {
  const looksLike = (key, doc) => /path|file|dir/.test(key) || /^(absolute )?paths? /i.test(doc);
  expect(unclassified(looksLike, PATH_KEY)).toEqual([
    "metrics-path",
    "paths",
    "profile",
    "subscription-path",
  ]);
});

test("each key that looks like an address is classified as one, or listed here", () => {
  const looksLike = (key) => /url|host|addr|server|broker|endpoint/.test(key);
  expect(unclassified(looksLike, ADDRESS_KEY)).toEqual([
    "avatar-url",
    "external-url",
    "generator-url",
    "icon-url",
    "kapacitor-hostname",
    "ssl-server-name",
  ]);
});

test("another host cannot bring the file's secret to a new address by deleting its own", async () => {
  const text = 'data_dir = "/d"\n[ntfy]\nurl = "http://a.test"\ntoken = "from-file"';
  const { config } = loadConfig({ file: { path: "k.conf", text } });
  const service = new ConfigService({ ...fakeServices(), config });
  const update = (action) =>
    service.update({ section: "ntfy", element: "", isFromOtherHost: true }, actionOf(action));
  await update({ set: { url: "http://b.test", token: "own" } });
  await expect(update({ delete: ["token"] })).rejects.toThrow("without entering token again");
  await update({ delete: ["token", "url"] });
  expect(service.current().ntfy).toMatchObject({ url: "http://a.test", token: "from-file" });
});

test("another host can change the targets only of a scraper without a secret", async () => {
  const job = (id, secret) => `[[scraper]]
name = "${id}"
db = "db"
rp = "rp"
discoverer-service = "static-discovery"
discoverer-id = "${id}"
${secret}
[[static-discovery]]
id = "${id}"
targets = ["a.test:9100"]
`;
  const text = `data_dir = "/d"\n${job("open", "")}${job("guarded", 'bearer-token = "t"')}`;
  const { config } = loadConfig({ file: { path: "k.conf", text } });
  const service = new ConfigService({ ...fakeServices(), config });
  const move = (element) =>
    service.update(
      { section: "static-discovery", element, isFromOtherHost: true },
      actionOf({ set: { targets: ["b.test:9100"] } }),
    );
  await move("open");
  await expect(move("guarded")).rejects.toThrow("the secret of the scraper guarded");
  const targets = service.current()["static-discovery"].flatMap((one) => one.targets);
  expect(targets).toEqual(["b.test:9100", "a.test:9100"]);
});
