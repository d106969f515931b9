/**
 * Handlers with `after` or `repeat` of a member that is alone and killed again and again, each time before its receivers have
 * answered: the last event that these get shows the present state of the alert.
 */

import { expect, test } from "bun:test";
import type { HandlerSpec } from "#alert/handlers/handler.ts";
import { AlertCluster } from "../world/alert-cluster.ts";

const [OK, WARNING, CRITICAL] = [0, 2, 3] as const;

class Alone {
  readonly cluster = new AlertCluster(1, { members: 1 });

  readonly #topic: string;

  constructor(how: Partial<HandlerSpec>, topic = "t") {
    const { cluster } = this;
    this.#topic = topic;
    cluster.form();
    expect(cluster.define(cluster.handler(topic, "steps", how))).toBeUndefined();
    expect(cluster.define(cluster.handler(topic, "other"))).toBeUndefined();
  }

  receiver(kind: "well" | "mute" | "hangs", of = "steps"): void {
    this.cluster.endpoints.setMood(of, undefined, { kind });
  }

  raise(level: 0 | 2 | 3): void {
    this.cluster.raise({ topic: this.#topic, id: "i", level });
    this.cluster.run(100);
  }

  killed(): void {
    const member = this.cluster.at(0);
    member.crash(false);
    member.start();
    this.cluster.run(500);
  }

  heard(): readonly number[] {
    return this.cluster.arrivals({ handler: "steps" }).map(({ level }) => level);
  }
}

test("a resolved alert is not sent again after a restart if the previous run sent its recovery", () => {
  const alone = new Alone({ repeat: "1h" });
  // The alert stays on disk for this one.
  alone.receiver("hangs", "other");
  alone.receiver("hangs");
  alone.raise(CRITICAL);
  alone.raise(OK);
  alone.receiver("well");
  alone.killed();
  expect(alone.heard()).toEqual([OK]);
  alone.killed();
  alone.cluster.run(60_000);
  expect(alone.heard()).toEqual([OK]);
});

test("a recovery is still sent after two restarts", () => {
  const alone = new Alone({ repeat: "1h" });
  alone.receiver("mute");
  alone.raise(CRITICAL);
  alone.receiver("hangs");
  alone.raise(OK);
  alone.killed();
  alone.receiver("well");
  alone.killed();
  expect(alone.heard()).toEqual([CRITICAL, OK]);
});

test("if an alert flaps and resolves just before a restart, the last notification is its recovery", () => {
  const alone = new Alone({ after: "1s" });
  alone.receiver("hangs");
  alone.raise(CRITICAL);
  alone.cluster.run(3_000);
  for (const level of [OK, CRITICAL, OK] as const) alone.raise(level);
  alone.receiver("well");
  alone.killed();
  alone.cluster.run(60_000);
  expect(alone.heard().at(-1)).toBe(OK);
});

test.each([
  ["had only just become due", 2_000, WARNING],
  ["was overdue", 10_000, CRITICAL],
])(
  "an alert that fires again is sent, although its earlier incident %s and was never delivered",
  (_, ms, level) => {
    const alone = new Alone({ after: "1s" });
    alone.receiver("hangs");
    alone.raise(CRITICAL);
    alone.cluster.run(ms);
    alone.raise(OK);
    alone.raise(WARNING);
    alone.killed();
    alone.killed();
    alone.receiver("well");
    alone.cluster.run(120_000);
    expect(alone.heard()).toEqual([level]);
  },
);

test("if an alert fires again just before a restart, its next recovery is still sent", () => {
  // Of a task's own topic no member remembers what its handlers sent last.
  const alone = new Alone({ after: "1s" }, "main:task:alert2");
  alone.raise(CRITICAL);
  alone.cluster.run(3_000);
  alone.receiver("hangs");
  alone.raise(OK);
  alone.raise(CRITICAL);
  alone.receiver("well");
  alone.killed();
  alone.raise(OK);
  alone.cluster.run(60_000);
  // The recovery may have arrived, so the alert is sent again.
  expect(alone.heard()).toEqual([CRITICAL, CRITICAL, OK]);
});

test("a handler recreated after an interrupted deletion sends the alerts that it missed", () => {
  const alone = new Alone({});
  const { cluster } = alone;
  cluster.run(1_000);
  const member = cluster.at(0);
  const rows = new Map(member.platter.get("notification_handlers"));
  member.run(() => void cluster.program(member).replication.delete("t", "steps", true));
  cluster.run(1_000);
  // The definition is gone, but the log has not recorded that.
  member.platter.set("notification_handlers", rows);
  alone.killed();
  alone.raise(CRITICAL);
  expect(cluster.define(cluster.handler("t", "steps"))).toBeUndefined();
  cluster.run(10_000);
  expect(alone.heard()).toEqual([CRITICAL]);
});
