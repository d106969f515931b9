/** The tag that the form for new tasks proposes for groups. */

import { expect, test } from "bun:test";
import { hostTagOf } from "../../../src/ui/editor/starter-wizard.tsx";

test.each([
  [{ dc: 3, host: 2, rack: 40 }, "host"],
  [{ dc: 3, pod: 400, rack: 40 }, "pod"],
  [{}, ""],
])("of %j it is %p", (counts, tag) => {
  expect(hostTagOf({ tags: Object.keys(counts), "tag-values": counts })).toBe(tag);
});
