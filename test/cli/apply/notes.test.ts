/** What a change says about whom it affects, without failing `-strict-all`. */

import { expect, test } from "bun:test";
import { runCli } from "../support.ts";

const scriptOf = (source, id) =>
  `dbrp "d"."r"\n${source}|alert().id('${id}').crit(lambda: "v" > 1.0).log('/tmp/a.log')`;
const BY_HOST = "stream|from().groupBy('host')";

test.each([
  [BY_HOST, "site", "host from groupBy"],
  [`${BY_HOST}|groupBy('host', 'path')`, '{{ index .Tags "host" }}', "path from groupBy"],
  ["stream|from().groupBy(*)", "{{ .Name }}", "the tags of groupBy(*)"],
  [
    "batch|query('SELECT v FROM d.r.m').period(1m).every(1m).groupBy(time(1m), 'host')",
    "site",
    "host from groupBy",
  ],
  [BY_HOST, "{{ .Group }}", undefined],
  [BY_HOST, "{{ .Tags.host }}", undefined],
  [BY_HOST, "{{ range .Tags }}{{ . }}{{ end }}", undefined],
  [`${BY_HOST}|groupBy()`, "site", undefined],
  [`${BY_HOST}|delete().tag('host')`, "site", undefined],
  [`${BY_HOST}.where(lambda: "host" == 'a')`, "site", undefined],
])("after %s, vet notes that the ID %s omits %p", async (source, id, omitted) => {
  const { code, err } = await runCli(["kapacitor", "vet", "-strict-all", "-"], {
    stdin: scriptOf(source, id),
  });
  expect([code, /^note: .* omits (.*?), so/.exec(err)?.[1]]).toEqual([0, omitted]);
});
