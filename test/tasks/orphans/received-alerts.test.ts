/**
 * When alerts received from Prometheus fire and resolve. End-to-end tests cover deduplication
 * across members.
 */

import { expect, test } from "bun:test";
import { type AlertEvent, type EventState, eventKey, stateOf } from "#alert/event.ts";
import { levelName } from "#alert/level.ts";
import { type PostedAlert, ReceivedAlerts } from "#ingest/alertmanager.ts";
import { VirtualClock } from "#lib/clock.ts";
import { formatTime, type Time } from "#lib/time.ts";
import { RECEIVED_AGAIN_MS, RECEIVED_LAST_MS, RECEIVED_WAITING_MAX } from "#tasks/limits.ts";

const START_MS = Date.parse("2026-03-01T10:00:00Z");
const MINUTE_MS = 60_000;
const at = (ms: number): Time => ({ ms, ns: 0 });

/** The topic of a cluster, in which equal events count once. */
class Topic {
  readonly states = new Map<string, EventState>();
  readonly #keys = new Set<string>();
  readonly events: AlertEvent[] = [];

  publish(event: AlertEvent): void {
    const key = eventKey(event);
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.events.push(event);
    this.states.set(event.id, stateOf(event));
  }

  get told(): readonly string[] {
    return this.events.map(({ level, message }) => `${levelName(level)} ${message}`);
  }
}

class Site {
  readonly topic: Topic;
  readonly clock: VirtualClock;
  #alerts: ReceivedAlerts;

  constructor(topic = new Topic(), behindMs = 0) {
    this.topic = topic;
    this.clock = new VirtualClock(at(START_MS - behindMs));
    this.#alerts = this.#open();
  }

  #open(): ReceivedAlerts {
    const { clock, topic } = this;
    return new ReceivedAlerts({
      clock,
      reads: {
        event: async (_, id) => topic.states.get(id),
        events: async (_, minLevel) =>
          [...topic.states.values()].filter(({ level }) => level >= minLevel),
      },
      publish: (event) => topic.publish(event),
      settled: async () => {},
    });
  }

  silent(name: string): string | undefined {
    const state = this.topic.states.get(`alertname=${name},instance=web1,severity=page`);
    return state === undefined ? "" : this.#alerts.silentSender({ topic: "prometheus", state });
  }

  restart(): void {
    this.#alerts = this.#open();
  }

  /** Takes alerts as Prometheus sends them each minute while they last. */
  async hear(names: readonly string[], sender = "prom-1", endMs?: number): Promise<void> {
    const { ms } = this.clock.now();
    // The second server sees everything a little later.
    const startMs = sender === "prom-2" ? START_MS + 2_000 : START_MS;
    const about = { sender, startMs, endMs: endMs ?? ms + 4 * MINUTE_MS };
    await this.#alerts.take(names.map((name) => alertOf(name, about)));
  }

  wait(minutes: number): void {
    this.clock.advance(minutes * MINUTE_MS);
  }
}

function alertOf(
  name: string,
  { sender = "prom-1", endMs = 0, startMs = START_MS } = {},
): PostedAlert {
  return {
    labels: { alertname: name, instance: "web1", severity: "page" },
    annotations: { summary: `${name} on web1` },
    starts: at(startMs),
    ends: at(endMs),
    generatorUrl: `http://${sender}:9090/graph?g0.expr=up`,
  };
}

test("an alert that is sent each minute is raised once, and ends when its sender says so", async () => {
  const site = new Site();
  for (let i = 0; i < 10; i++) {
    await site.hear(["Down"]);
    site.wait(1);
  }
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  expect(site.topic.told).toEqual(["CRITICAL CRITICAL: Down on web1", "OK OK: Down on web1"]);
  const [begin, end] = site.topic.events;
  expect(begin).toMatchObject({
    topic: "prometheus",
    id: "alertname=Down,instance=web1,severity=page",
    name: "http://prom-1:9090",
    tags: { alertname: "Down" },
    fields: { summary: "Down on web1", generatorURL: "http://prom-1:9090/graph?g0.expr=up" },
    details:
      '<p>Down on web1</p>\n<p><a href="http://prom-1:9090/graph?g0.expr=up">http://prom-1:9090/graph?g0.expr=up</a></p>',
    time: at(START_MS),
  });
  expect(end?.duration).toBe(10 * MINUTE_MS * 1e6);
});

test("an alert that its sender omits resolves, but a silent sender's alerts stay", async () => {
  const site = new Site();
  await site.hear(["Down", "Full"]);
  await site.hear(["Slow"], "prom-2");
  for (let i = 0; i < 6; i++) {
    site.wait(1);
    await site.hear(["Full"]);
  }
  expect(site.topic.told).toEqual([
    "CRITICAL CRITICAL: Down on web1",
    "CRITICAL CRITICAL: Full on web1",
    "CRITICAL CRITICAL: Slow on web1",
    "OK OK: Down on web1",
  ]);
  expect(site.silent("Slow")).toBe("http://prom-2:9090");
  expect(site.silent("Full")).toBeUndefined();
  site.restart();
  expect(site.silent("Slow")).toBeUndefined();
  site.wait(6);
  expect(site.silent("Slow")).toBe("http://prom-2:9090");
});

test("an alert of two servers lasts while one of them sends it", async () => {
  const site = new Site();
  await site.hear(["Down"], "prom-1");
  await site.hear(["Down"], "prom-2");
  site.wait(1);
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  await site.hear(["Down"], "prom-2");
  expect(site.topic.told).toHaveLength(1);
  site.wait(1);
  await site.hear(["Down"], "prom-2", site.clock.now().ms);
  expect(site.topic.told).toHaveLength(2);
});

test("a manually resolved alert fires again if it is still being sent", async () => {
  const site = new Site();
  await site.hear(["Down"]);
  site.wait(1);
  const [begin] = site.topic.events;
  if (begin === undefined) throw new Error("nothing was raised");
  site.topic.publish({ ...begin, level: 0, time: site.clock.now() });
  for (let i = 0; i < 2; i++) {
    site.wait(1);
    await site.hear(["Down"]);
  }
  expect(site.topic.events.map(({ level }) => level)).toEqual([3, 0, 3]);
  expect(site.topic.events[2]?.dataTime).toEqual(at(START_MS));
});

test("messages that waited while the process was paused do not open an alert that has ended", async () => {
  const site = new Site();
  await site.hear(["Down"]);
  const lasts = START_MS + 4 * MINUTE_MS;
  site.wait(1);
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  for (const sender of ["prom-1", "prom-2"]) await site.hear(["Down"], sender, lasts);
  for (const sender of ["prom-1", "prom-2"]) await site.hear(["Down"], sender, site.clock.now().ms);
  expect(site.topic.told).toHaveLength(2);
});

test("after a restart, what was left out meanwhile ends", async () => {
  const site = new Site();
  await site.hear(["Down", "Full"]);
  site.restart();
  await site.hear(["Full"]);
  site.wait(RECEIVED_LAST_MS / MINUTE_MS);
  expect(site.topic.told).toHaveLength(2);
  await site.hear(["Full"]);
  expect(site.topic.told.slice(2)).toEqual(["OK OK: Down on web1"]);
});

test("after a restart, one of two servers does not end an alert that the other one has not repeated yet", async () => {
  const site = new Site();
  await site.hear(["Down"], "prom-1");
  await site.hear(["Down"], "prom-2");
  site.restart();
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  site.wait(1);
  await site.hear(["Down"], "prom-2");
  expect(site.topic.told).toHaveLength(1);
  site.wait(1);
  await site.hear(["Down"], "prom-2", site.clock.now().ms);
  expect(site.topic.told).toHaveLength(2);
});

test("soon after a restart, a recovery from the only server is delayed but not lost", async () => {
  const site = new Site();
  await site.hear(["Down"]);
  site.restart();
  await site.hear(["Down"], "prom-1", site.clock.now().ms);
  expect(site.topic.told).toHaveLength(1);
  site.wait(RECEIVED_AGAIN_MS / MINUTE_MS);
  await site.hear([]);
  expect(site.topic.told).toHaveLength(2);
});

test("members raise equal events, also when the clock of one is behind", async () => {
  const one = new Site();
  const other = new Site(one.topic, 10_000);
  const both = async (endMs: number): Promise<void> => {
    await one.hear(["Down"], "prom-1", endMs);
    await other.hear(["Down"], "prom-1", endMs);
    for (const site of [one, other]) site.wait(1);
  };
  for (let i = 1; i <= 3; i++) await both(START_MS + (4 + i) * MINUTE_MS);
  const endMs = one.clock.now().ms;
  for (let i = 0; i < 3; i++) await both(endMs);
  expect(one.topic.told).toHaveLength(2);
  const end = one.topic.events[1]?.dataTime ?? at(0);
  expect(formatTime(end.ms, end.ns)).toBe("2026-03-01T10:03:00Z");
});

test("the number of requests waiting for the disk is limited", async () => {
  const { clock } = new Site();
  const disk = Promise.withResolvers<void>();
  const alerts = new ReceivedAlerts({
    clock,
    reads: { event: async () => undefined, events: async () => undefined },
    publish: () => {},
    settled: () => disk.promise,
  });
  const posts: Promise<void>[] = [];
  while (alerts.hasCapacity()) posts.push(alerts.take([]));
  expect(posts).toHaveLength(RECEIVED_WAITING_MAX);
  disk.resolve();
  await Promise.all(posts);
  expect(alerts.hasCapacity()).toBe(true);
});

test("the description is added if the summary is not specific", async () => {
  const site = new Site();
  const annotations = { summary: "Target is down", description: "web1 does not answer" };
  const clock = site.clock.now().ms;
  const alert = { ...alertOf("Down", { endMs: clock + MINUTE_MS }), annotations };
  await new ReceivedAlerts({
    clock: site.clock,
    reads: { event: async () => undefined, events: async () => undefined },
    publish: (event) => site.topic.publish(event),
    settled: async () => {},
  }).take([alert]);
  expect(site.topic.told).toEqual(["CRITICAL CRITICAL: Target is down web1 does not answer"]);
});
