/** Faults that the simulator has found, each reduced to one alert and its exact history. */

import { expect, test } from "bun:test";
import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { historyOf, levelsAt, SCRIPT, task } from "./single-alert.ts";

test("after a handler's receiver is changed, the new one gets no alert that `match` rejects", () => {
  const history = historyOf({
    handler: { keep: "all", match: "level() == CRITICAL" },
    levels: [CRITICAL, WARNING],
    disturbances: [{ kind: "move", handler: "h", atMs: 3_100, forMs: 0 }],
  });
  expect(history).toMatchObject([
    { receiver: "h/0", level: CRITICAL },
    { receiver: "h/0", level: OK },
  ]);
});

test("after a grouping handler's receiver is changed, the new one gets the alerts that are firing", () => {
  const history = historyOf({
    handler: { group: { by: "topic", wait: "1s", interval: "1s" } },
    levels: [CRITICAL],
    disturbances: [{ kind: "move", handler: "h", atMs: 3_100, forMs: 0 }],
  });
  expect(history).toMatchObject([
    { receiver: "h/0", level: CRITICAL },
    { receiver: "h/0", level: OK },
    { receiver: "h/1", level: CRITICAL },
  ]);
});

test("a kill just after a script edit has renumbered an alert node does not resolve its alerts", () => {
  const history = historyOf({
    levels: [CRITICAL],
    disturbances: [
      { kind: "edit", handler: SCRIPT, atMs: 1_100, forMs: 0 },
      { kind: "kill", member: 0, atMs: 2_500, forMs: 300 },
    ],
  });
  expect(history).toMatchObject([{ receiver: `${SCRIPT}/0`, level: CRITICAL }]);
});

test.each([0, 1, 2])(
  "an edit that renumbers an alert node resolves no alert that began while member %i was down",
  (member) => {
    const history = historyOf({
      members: 3,
      handler: { repeatMs: 60_000 },
      levels: [...Array(10).fill(CRITICAL), ...Array(6).fill(OK), WARNING],
      disturbances: [
        { kind: "kill", member, atMs: 9_455, forMs: 8_190 },
        { kind: "edit", handler: SCRIPT, atMs: 22_535, forMs: 0 },
      ],
      isWriteRetried: false,
    });
    expect(history.map(({ level }) => level)).toEqual([CRITICAL, OK, WARNING]);
  },
);

test("a recreated handler does not send an inhibited alert, even after a restart", () => {
  const history = historyOf({
    handler: { afterMs: 1_000 },
    levels: [OK, CRITICAL],
    disturbances: [
      { kind: "redefine", handler: "h", atMs: 100, forMs: 5_000 },
      { kind: "inhibit", host: "a", atMs: 2_000, forMs: 10_000 },
      { kind: "kill", member: 0, atMs: 3_500, forMs: 300 },
    ],
  });
  expect(history).toMatchObject([{ level: CRITICAL }]);
  expect(history[0]?.atMs).toBeGreaterThanOrEqual(12_000);
});

test("when a script's receiver is changed on three members, the new receiver gets the firing alert once", () => {
  const history = historyOf({
    members: 3,
    levels: [CRITICAL],
    disturbances: [{ kind: "move", handler: SCRIPT, atMs: 3_100, forMs: 0 }],
  });
  expect(history).toMatchObject([
    { receiver: `${SCRIPT}/0`, level: CRITICAL },
    { receiver: `${SCRIPT}/0`, level: OK },
    { receiver: `${SCRIPT}/1`, level: CRITICAL },
  ]);
});

test.each([
  [1, 0],
  [3, 0],
  [1, 8_000],
  [3, 8_000],
])(
  "the new receiver of a `keep: all` handler gets the firing alert once (%i members, receiver down for %i ms)",
  (members, forMs) => {
    const errors = { kind: "receiver", handler: "h", fault: "down", atMs: 3_000, forMs } as const;
    const history = historyOf({
      handler: { keep: "all" },
      levels: [CRITICAL],
      disturbances: [
        ...(forMs > 0 ? [errors] : []),
        { kind: "move", handler: "h", atMs: 3_100, forMs: 0 },
      ],
      members,
    });
    expect(levelsAt(history, "h/0")).toEqual([CRITICAL, OK]);
    expect(levelsAt(history, "h/1")).toEqual([CRITICAL]);
  },
);

const EVERY_MEMBER = [0, 1, 2];

test.each([
  ["h", 1],
  ["h", 3],
  [SCRIPT, 1],
  [SCRIPT, 3],
])(
  "a receiver that is configured during a silence gets the alert afterwards, despite a restart (case %#)",
  (id, members) => {
    const history = historyOf({
      ...(id === "h" && { handler: {} }),
      members,
      levels: [CRITICAL],
      disturbances: [
        { kind: "silence", task, atMs: 1_000, forMs: 15_000 },
        { kind: "move", handler: id, atMs: 2_000, forMs: 0 },
        ...EVERY_MEMBER.slice(0, members).map(
          (member) => ({ kind: "kill", member, atMs: 4_000, forMs: 300 }) as const,
        ),
      ],
    });
    expect(history).toMatchObject([
      { receiver: `${id}/0`, level: CRITICAL },
      { receiver: `${id}/0`, level: OK },
      { receiver: `${id}/1`, level: CRITICAL },
    ]);
  },
);

test.each([[1, 0, 300], ...EVERY_MEMBER.map((member) => [3, member, 30_000])])(
  "a former receiver that is down gets its recovery later (%i members, member %i is killed)",
  (members, member, forMs) => {
    const history = historyOf({
      handler: {},
      members,
      levels: Array.from({ length: 12 }, () => CRITICAL),
      disturbances: [
        { kind: "receiver", handler: "h/0", fault: "down", atMs: 1_000, forMs: 11_000 },
        { kind: "move", handler: "h", atMs: 2_000, forMs: 0 },
        { kind: "kill", member, atMs: 9_000, forMs },
      ],
    });
    expect(history).toMatchObject([
      { receiver: "h/0", level: CRITICAL },
      { receiver: "h/1", level: CRITICAL },
      { receiver: "h/0", level: OK },
    ]);
    expect(history[2]?.atMs).toBeLessThan(39_000);
  },
);

test("a handler's new receiver gets nothing about an alert that resolves during the group's wait", () => {
  const history = historyOf({
    handler: { group: { by: "topic", wait: "3s", interval: "3s" } },
    levels: [CRITICAL, CRITICAL, CRITICAL, CRITICAL, CRITICAL, OK],
    disturbances: [{ kind: "move", handler: "h", atMs: 4_100, forMs: 0 }],
  });
  expect(history).toMatchObject([
    { receiver: "h/0", level: CRITICAL },
    { receiver: "h/0", level: OK },
  ]);
});

test("a `keep: all` handler that matches only level changes queues no repeats while its receiver is down", () => {
  const history = historyOf({
    handler: { task: "each", keep: "all", match: "changed() == TRUE" },
    levels: [CRITICAL],
    disturbances: [
      { kind: "receiver", handler: "h", fault: "down", atMs: 0, forMs: 6_000 },
      { kind: "kill", member: 0, atMs: 2_500, forMs: 300 },
    ],
  });
  expect(history).toMatchObject([{ level: CRITICAL, tick: 0 }]);
});

test("a `keep: all` handler that matches only level changes still sends the first change after a restart", () => {
  const history = historyOf({
    handler: { task: "each", keep: "all", match: "changed() == TRUE" },
    levels: [CRITICAL, CRITICAL, OK, OK, CRITICAL],
    disturbances: [
      { kind: "silence", task: "each", atMs: 500, forMs: 6_000 },
      { kind: "kill", member: 0, atMs: 3_500, forMs: 700 },
    ],
  });
  expect(history).toMatchObject([{ level: CRITICAL }, { level: OK }, { level: CRITICAL }]);
});

test("if `match` dropped a recovery, a former receiver gets one when the alert next fires", () => {
  const history = historyOf({
    handler: { match: "level() == CRITICAL" },
    levels: [CRITICAL, OK, OK, OK, WARNING],
    disturbances: [{ kind: "move", handler: "h", atMs: 2_100, forMs: 0 }],
  });
  expect(history).toMatchObject([
    { receiver: "h/0", level: CRITICAL },
    { receiver: "h/0", level: OK },
  ]);
});

test("a lagging member does not repeat old events after a script edit renumbers the alert node", () => {
  const history = historyOf({
    members: 3,
    levels: [OK, CRITICAL, OK],
    disturbances: [
      { kind: "late", member: 1, atMs: 500, forMs: 4_000 },
      { kind: "edit", handler: SCRIPT, atMs: 3_100, forMs: 0 },
    ],
  });
  expect(history).toMatchObject([{ level: CRITICAL }, { level: OK }]);
});

test("an inhibited incident is not sent by a member that gets its data late, even after a crash", () => {
  const history = historyOf({
    handler: {},
    members: 3,
    levels: [OK, OK, OK, CRITICAL, OK],
    isCauseSparse: true,
    disturbances: [
      // A task saves a snapshot at its first alert, so that alert must be another one.
      { kind: "inhibit", host: "b", atMs: 0, forMs: 1_000 },
      { kind: "inhibit", host: "a", atMs: 2_000, forMs: 3_000 },
      { kind: "inhibit", host: "a", atMs: 8_000, forMs: 2_000 },
      { kind: "kill", member: 2, atMs: 2_500, forMs: 11_000 },
      { kind: "kill", member: 0, atMs: 11_000, forMs: 300 },
      { kind: "kill", member: 1, atMs: 11_000, forMs: 300 },
    ],
  });
  expect(history).toEqual([]);
});

test("a handler's new receiver gets an inhibited alert once the inhibition ends, despite a restart", () => {
  const history = historyOf({
    handler: {},
    levels: Array.from({ length: 10 }, () => CRITICAL),
    disturbances: [
      { kind: "inhibit", host: "a", atMs: 1_000, forMs: 8_000 },
      { kind: "move", handler: "h", atMs: 2_100, forMs: 0 },
      { kind: "kill", member: 0, atMs: 4_000, forMs: 300 },
    ],
  });
  expect(levelsAt(history, "h/1")).toEqual([CRITICAL]);
});

test("the new receiver of a `keep: all` handler with `changed()` gets the firing alert once", () => {
  const history = historyOf({
    handler: { task: "each", keep: "all", match: "changed() == TRUE" },
    members: 3,
    levels: [CRITICAL],
    disturbances: [{ kind: "move", handler: "h", atMs: 2_980, forMs: 0 }],
  });
  expect(levelsAt(history, "h/1")).toEqual([CRITICAL]);
});

test("a script edit that is undone before the next point resolves no alert", () => {
  const history = historyOf({
    handler: {},
    levels: [CRITICAL],
    disturbances: [
      { kind: "late", member: 0, atMs: 1_500, forMs: 4_000 },
      { kind: "edit", handler: SCRIPT, atMs: 2_100, forMs: 0 },
      { kind: "edit", handler: SCRIPT, atMs: 3_100, forMs: 0 },
    ],
  });
  expect(history).toMatchObject([{ level: CRITICAL }]);
});
