/** Tests how the alert details explain notification outcomes. */

import { describe, expect, test } from "bun:test";
import type { LevelName } from "#alert/level.ts";
import type { Silence } from "#api/silences.ts";
import type { TraceStep } from "#api/topics.ts";
import { explainDelivery, receiversOf } from "../../src/ui/event/delivery-explanation.ts";
import { type AlertContext, buildTimeline, entriesOf } from "../../src/ui/event/timeline.ts";

/** Use today's date, because times on other days are formatted with their date. */
const NOON = new Date().setHours(12, 0, 0, 0);
const at = (minute: number): string => new Date(NOON + minute * 60_000).toISOString();

function step(handler: string, verdict: TraceStep["verdict"], reason = "", stage = "send") {
  return { stage, handler, verdict, reason, at: at(0) };
}

const evaluation = (
  minute: number,
  steps: readonly TraceStep[],
  [level, previousLevel]: readonly [LevelName, LevelName] = ["CRITICAL", "OK"],
) => ({ time: at(minute), level, previousLevel, steps });

const known = (more: Partial<AlertContext>): AlertContext => ({
  evaluations: [],
  silences: [],
  health: [],
  defined: [],
  members: new Map(),
  values: new Map(),
  ack: undefined,
  next: [],
  ...more,
});

const answer = (more: Partial<AlertContext>) =>
  explainDelivery("disk", known(more), (statusText) => statusText);

test("repeated identical failures are collapsed into one entry", () => {
  const again = [0, 1, 2].map((minute) => ({
    ...step("phone", "failed", "failed: status 400"),
    at: at(minute),
  }));
  const steps = [...again, step("ops", "sent")];
  const lines = entriesOf(known({ evaluations: [evaluation(0, steps)] }));
  const refused = lines.filter(({ handler }) => handler === "phone");
  expect(refused).toHaveLength(1);
  expect(refused[0]?.more).toMatch(
    /receiver accepts the notification\. 3 times, last at \d\d:02:00\.$/,
  );
  expect(lines.map(({ handler }) => handler)).toContain("ops");
});

describe("the explanation", () => {
  test("shows a notification as inhibited while it waits, but not once it is sent", () => {
    const steps = [
      step("ops", "passed", "wanted", "own"),
      step("ops", "stopped", "a cause", "inhibit"),
    ];
    const headline = (all: readonly TraceStep[]) =>
      answer({ evaluations: [evaluation(0, all)] }).headline;
    expect(headline(steps)).toBe("Inhibited by another alert");
    expect(headline([...steps, step("ops", "sent")])).toBe("Sent to ops");
  });

  test("names the failed handler with its error, and the handlers that succeeded", () => {
    const steps = [step("phone", "failed", "failed: status 400"), step("ops", "sent")];
    const {
      title: question,
      headline: said,
      quote,
      detail: more,
      fix: mend,
    } = answer({
      evaluations: [evaluation(0, steps)],
    });
    expect(question).toBe("Notification problem");
    expect([said, quote, more]).toEqual([
      "Notification to phone failed:",
      "status 400",
      "ops was notified.",
    ]);
    expect(mend?.link).toBe("#handlers?topic=disk&id=phone");
  });

  test("distinguishes a topic without handlers from a handler that was added later", () => {
    const evaluations = [evaluation(0, [])];
    expect(answer({ evaluations }).headline).toBe("This topic has no handlers");
    const later = answer({ evaluations, defined: [{ id: "ops", kind: "post", match: "" }] });
    expect([later.title, later.headline]).toEqual(["Notification problem", "Nobody was notified"]);
    expect(later.detail).toContain("ops was added after this alert fired");
  });

  test("lists the recipients if all notifications were sent", () => {
    const found = answer({
      evaluations: [evaluation(0, [step("ops", "sent"), step("b", "sent")])],
    });
    expect([found.title, found.headline]).toEqual(["Notifications", "Sent to ops and b"]);
  });

  test("names the silence that muted the alert", () => {
    const silence: Silence = {
      id: "s1",
      status: "active",
      matchers: [],
      starts: at(-5),
      ends: at(60),
      author: "ann",
      comment: "new disk",
    };
    const steps = [step("ops", "stopped", "silence s1", "silence")];
    const found = answer({ evaluations: [evaluation(0, steps)], silences: [silence] });
    expect(found.headline).toBe("Muted by a silence");
    expect(found.detail).toContain("Silenced by ann (“new disk”) until");
  });
});

test("a handler that sent only the recovery does not count as notified", () => {
  const evaluations = [
    evaluation(0, [step("phone", "failed", "failed: busy")]),
    evaluation(5, [step("phone", "sent")], ["OK", "CRITICAL"]),
  ];
  expect(receiversOf(known({ evaluations }))).toMatchObject([
    { handler: "phone", icon: "failure", statusText: "not notified" },
  ]);
});

test("the timeline shows the last 24 hours until it is expanded", () => {
  const alert = { beganMs: NOON, endedMs: Number.POSITIVE_INFINITY };
  const evaluations = [
    evaluation(-3000, []),
    evaluation(-2990, [], ["OK", "CRITICAL"]),
    evaluation(0, []),
  ];
  const look = { now: NOON + 60_000, isWhole: false };
  const told = buildTimeline(alert, known({ evaluations }), look);
  expect([told.lines.length, told.hasMore, told.isTruncated]).toEqual([1, true, false]);
  expect(told.hours.from).toBeLessThan(NOON);
  expect(told.hours.to).toBeGreaterThanOrEqual(look.now);
  const whole = buildTimeline(alert, known({ evaluations }), { ...look, isWhole: true });
  expect([whole.lines.length, whole.hasMore]).toEqual([3, false]);
});
