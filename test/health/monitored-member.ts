/** Self-monitoring of one member on virtual time. Its topic and its table survive a restart. */

import { levelName } from "#alert/level.ts";
import { HealthReporter } from "#health/health-reporter.ts";
import { SelfMonitoring } from "#health/self-monitoring.ts";
import { VirtualClock } from "#lib/clock.ts";

export const TROUBLE_AFTER_MS = 60_000;
/** How long an issue is inherited if its check declares no time. */
export const REDETECT_MS = 300_000;

export class MonitoredMember {
  clock = new VirtualClock();
  /** What the check finds. */
  issues = [];
  keys = new Set();
  missingCapabilities = new Set();
  states = new Map();
  #events = [];
  #rows = new Map();
  #check;
  #reporter;

  constructor(check) {
    this.#check = check;
    this.restart();
  }

  restart() {
    const { clock, states } = this;
    const store = {
      table: (kind) => ({
        entries: () => [...this.#rows].map(([key, text]) => [key, kind.decode(text)]),
      }),
      commit: async (writes) => {
        for (const { key, kind, value } of writes)
          if (value === undefined) this.#rows.delete(key);
          else this.#rows.set(key, kind.encode(value));
      },
    };
    const never = () => () => false;
    const watch = new SelfMonitoring({
      clock,
      alerts: {
        event: (_, id) => states.get(id),
        events: (_, minLevel) => [...states.values()].filter(({ level }) => level >= minLevel),
        publish: (event) => {
          states.set(event.id, event);
          this.#events.push(event);
        },
      },
      checks: [{ ...this.#check, find: () => this.issues }],
      troubleAfterMs: TROUBLE_AFTER_MS,
      restarts: { store, redetectMs: REDETECT_MS, awaitMs: 0, recoveredSubjects: never },
      isSet: (key) => this.keys.has(key),
      isKnownToAll: (capability) => !this.missingCapabilities.has(capability),
    });
    const view = () => ({ localId: "a", members: [{ id: "a", status: "alive" }] });
    this.#reporter?.close();
    this.#reporter = new HealthReporter({ clock, membership: { view }, ranking: () => ["a"] });
    this.#reporter.start(watch);
  }

  /** Returns the events that are published in this time. */
  eventsIn(ms) {
    this.clock.advance(ms);
    return this.#events.splice(0);
  }

  levelsIn(ms) {
    return this.eventsIn(ms).map(({ id, level }) => `${id} ${levelName(level)}`);
  }
}
