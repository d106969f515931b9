/** Every name that a release offered still exists. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { RELEASE_CAPABILITY_COUNTS } from "#cluster/capabilities/capabilities.ts";
import {
  firstMissingCapability,
  isListedCapability,
} from "#cluster/capabilities/peer-capabilities.ts";
import { mustRun } from "#scripts/lab/lab.ts";
import { RELEASED } from "./releases.ts";
import { surface } from "./surface.ts";

/** The surface of a released version, as `surface.ts` listed it then. */
function surfaceOf(version: string): readonly string[] {
  return readFileSync(join(import.meta.dir, version, "surface.txt"), "utf8")
    .trim()
    .split("\n");
}

test.each(RELEASED)(
  "every route, flag, key, option and property of release %s still exists",
  (version) => {
    const now = new Set(surface());
    const released = surfaceOf(version);
    expect(released.length).toBeGreaterThan(1_000);
    expect(released.filter((line) => !now.has(line))).toEqual([]);
  },
);

/** The released version knew them by name alone: scripts with them did not run. */
const NAMES_ONLY = /^node (ec2|k8s|swarm)Autoscale$/;

test("capabilities.ts lists exactly the names in definitions that the first release does not know", () => {
  const released = surfaceOf("0.1.0-early").filter((line) => !NAMES_ONLY.test(line));
  const said = surface().filter((line) => /^(handler|handler-key|node|function) /.test(line));
  expect(said.length).toBeGreaterThan(500);
  expect(said.filter((line) => !released.includes(line) && !isListedCapability(line))).toEqual([]);
  // A line for what they do know would refuse definitions for nothing.
  expect(released.filter(isListedCapability)).toEqual([]);
});

/** The names that a member of the release does not know, but would be sent all the same. */
function unguarded(release: string, names: readonly string[]): readonly string[] {
  const released = new Set(surfaceOf(release));
  const member = { capabilityCount: RELEASE_CAPABILITY_COUNTS[release] };
  return names.filter((name) => !released.has(name) && !firstMissingCapability(member, [name]));
}

test.each(RELEASED.slice(RELEASED.indexOf("1.2.0")))(
  "a member of release %s lacks a capability for each name that it does not know",
  (release) => {
    expect(RELEASE_CAPABILITY_COUNTS[release]).toBeNumber();
    const names = surface().filter((line) =>
      /^(handler|handler-key|node|function|route-key) /.test(line),
    );
    expect(names.length).toBeGreaterThan(700);
    expect(unguarded(release, names)).toEqual([]);
  },
);

test("the capability of a released handler does not cover an option that is added later", () => {
  const added = ["handler ntfy later-option", "node alert.ntfy.laterOption"];
  expect(unguarded(RELEASED.at(-1), added)).toEqual(added);
});

test("the binary, the changelog, the chart and the lock file have the version of package.json", () => {
  const read = (path: string) => readFileSync(path, "utf8");
  const { version } = JSON.parse(read("package.json"));
  const [newest, ...earlier] = read("CHANGELOG.md").match(/(?<=^## )\S+/gm);
  expect({
    binary: JSON.parse(mustRun("version", "-output", "json")).version,
    changelog: newest === "Unreleased" ? version : newest,
    chart: Bun.YAML.parse(read("scripts/packages/helm/Chart.yaml")).version,
    lock: JSON.parse(read("package-lock.json")).version,
  }).toEqual({ binary: version, changelog: version, chart: version, lock: version });
  expect(earlier.filter((other) => Bun.semver.order(other, version) >= 0)).toEqual([]);
});
