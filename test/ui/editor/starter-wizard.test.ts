/** Tests the default "Group by" tag of the starter form. */

import { expect, test } from "bun:test";
import { hostTagOf } from "../../../src/ui/editor/starter-wizard.tsx";

test.each([
  [{ dc: 3, host: 2, rack: 40 }, "host"],
  [{ dc: 3, pod: 400, rack: 40 }, "pod"],
  [{}, ""],
])("for the tag counts %j, the default is %p", (counts, tag) => {
  expect(hostTagOf({ tags: Object.keys(counts), "tag-values": counts })).toBe(tag);
});
