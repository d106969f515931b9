/** A backlog of lines is read completely, in small steps. */

import { expect, test } from "bun:test";
import { connect } from "node:net";
import { LineServer } from "#ingest/line-server.ts";
import { until } from "#test/support/until.ts";

test("backlogs of several connections arrive in order, a few lines per turn of the event loop", async () => {
  const lines = [];
  let [inTurn, most] = [0, 0];
  const server = new LineServer({
    bind: "127.0.0.1:0",
    wait: () => undefined,
    line(text) {
      lines.push(text);
      if (inTurn++ === 0) setImmediate(() => (inTurn = 0));
      most = Math.max(most, inTurn);
    },
  });
  const port = await server.open();
  const backlogs = Array.from({ length: 20 }, (_, sender) =>
    Array.from({ length: 2_000 }, (_, i) => `${sender} ${i}`.padEnd(99, ".")),
  );
  try {
    // The last line has no newline, and the sender closes at once.
    for (const backlog of backlogs) connect(port, "127.0.0.1").end(backlog.join("\n"));
    await until("all lines", () => lines.length === 40_000);
  } finally {
    await server.close();
  }
  const bySender = Map.groupBy(lines, (line) => Number.parseInt(line, 10));
  expect(backlogs.map((_, sender) => bySender.get(sender))).toEqual(backlogs);
  expect(most).toBeLessThan(500);
});
