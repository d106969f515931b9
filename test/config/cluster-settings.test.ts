import { expect, test } from "bun:test";
import { clusterSettings } from "#config/cluster-settings.ts";
import { loadConfig } from "#config/load.ts";

test.each([
  ['defaults = "1.5"', false],
  ['defaults = "1.6"', true],
  ["[alert]\nreopen-groups = true", true],
])("reopening an acknowledged group is opt-in: %j", (keys, reopensGroups) => {
  const text = `hostname = "a"\ndata_dir = "d"\n${keys}`;
  const { config } = loadConfig({ file: { path: "k.conf", text } });
  expect(clusterSettings(config)).toMatchObject({ reopensGroups });
});
