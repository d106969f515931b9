/** Each edit with each kind of restart, on three members. */

import { describe, test } from "bun:test";
import { EDITS } from "./edits.ts";
import { play, RESTARTS } from "./play.ts";

describe.each(Object.keys(EDITS))("%s", (name) => {
  test.each(RESTARTS)("causes no lost or spurious notification with %s", (restart) =>
    play(EDITS[name], 3, restart),
  );
});
