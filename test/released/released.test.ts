/** Every name that the last release offered still exists. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { declaredSections } from "#config/load.ts";
import { mustRun } from "#scripts/lab/lab.ts";
import { LAST_RELEASE } from "./releases.ts";
import { surface } from "./surface.ts";

/** Lines of `surface.txt` that no page of that release's manual shows, and that are gone. */
const REMOVED: readonly RegExp[] = [];

test("every route, flag, key, option and property of the last release still exists", () => {
  const now = new Set(surface());
  const path = join(import.meta.dir, LAST_RELEASE, "surface.txt");
  const released = readFileSync(path, "utf8").trim().split("\n");
  expect(released.length).toBeGreaterThan(1_000);
  // A retired key is accepted and ignored.
  const retired = declaredSections().flatMap(({ name, retired }) =>
    retired.map((key) => `config [${name}] ${key} `),
  );
  const missing = released.filter(
    (line) => !now.has(line) && !retired.some((one) => line.startsWith(one)),
  );
  expect(missing.filter((line) => !REMOVED.some((removed) => removed.test(line)))).toEqual([]);
});

test("the binary, the changelog, the chart and the lock file have the version of package.json", () => {
  const read = (path: string) => readFileSync(path, "utf8");
  const { version } = JSON.parse(read("package.json"));
  const [newest, ...earlier] = read("CHANGELOG.md").match(/(?<=^(## |\| ))(Unreleased|\d\S+)/gm);
  expect({
    binary: JSON.parse(mustRun("version", "-output", "json")).version,
    changelog: newest === "Unreleased" ? version : newest,
    chart: Bun.YAML.parse(read("scripts/packages/helm/Chart.yaml")).version,
    lock: JSON.parse(read("package-lock.json")).version,
  }).toEqual({ binary: version, changelog: version, chart: version, lock: version });
  expect(earlier.filter((other) => Bun.semver.order(other, version) >= 0)).toEqual([]);
});
