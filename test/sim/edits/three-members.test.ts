/** Each edit with each kind of restart, on three members. */

import { describe, test } from "bun:test";
import { EDITS } from "./edits.ts";
import { play, RESTARTS } from "./play.ts";

describe.each(Object.keys(EDITS))("%s", (name) => {
  test.each(RESTARTS)(
    "an edit on three members causes no lost or spurious notification (%s)",
    (restart) => play(EDITS[name], 3, restart),
  );
});
