/** Pages that are slow to leave, which the receivers of generated stories never cause. */

import { expect, test } from "bun:test";
import { CRITICAL } from "#alert/level.ts";
import { planPages } from "#delivery/escalation/planned-pages.ts";

const person = (id) => ({ person: id, nextMs: 180_000, methods: [{ handler: id, afterMs: 0 }] });

test.each([
  ["was delivered late", { page: { firstMs: 40_000 } }, 500, 220],
  ["is queued", { leavesAtMs: 5_000 }, 30, 210],
  ["is stuck in its queue", { leavesAtMs: 5_000 }, 500, 245],
  ["has failed for five seconds", { failure: { sinceMs: 0 } }, 5, 185],
  ["has failed for ten seconds", { failure: { sinceMs: 0 } }, 10, 0],
  ["was rejected", { failure: { sinceMs: 0, isRefused: true } }, 1, 0],
])("the second person is due on time after a page that %s", (_, facts, now, due) => {
  const { pages } = planPages({
    stages: [{ loop: 0, lanes: [[person("anna"), person("ben")]] }],
    isCounted: false,
    startMs: 0,
    level: CRITICAL,
    nowMs: now * 1000,
    methods: new Map([["anna", { leavesAtMs: Infinity, ...facts }]]),
  });
  expect(pages.map(({ atMs }) => atMs / 1000)).toEqual([0, due]);
});
