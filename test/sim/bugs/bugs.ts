/** Deliberate bugs, as replacements in the source. `detection.test.ts` proves that each is found. */

import type { Theme } from "../faults/plan.ts";
import { HANDOVER_BUGS } from "./handover-bugs.ts";
import { PAGING_BUGS } from "./paging-bugs.ts";
import type { Replacement } from "./replacements.ts";

/** A bug is detected by a seed, by a test, or by the saved runs that name it. */
export interface Bug {
  /** The seed that is tried first. */
  readonly seed?: readonly [Theme, number];
  /** A story of `../paging/` that breaks a rule. */
  readonly story?: string;
  readonly failingTest?: readonly [file: string, title: string];
  readonly replacements: readonly Replacement[];
}

export const BUGS: Readonly<Record<string, Bug>> = {
  ...PAGING_BUGS,
  ...HANDOVER_BUGS,
  // A member that takes a Kafka partition over ignores its checkpoint.
  "no-kafka-checkpoints": {
    failingTest: ["test/sim/reference/kafka.test.ts", "a duration that is longer than any reread"],
    replacements: [
      [
        "agreement/checkpoints/checkpoint-service.ts",
        "head.format === CHECKPOINT_FORMAT &&",
        "false &&",
      ],
    ],
  },
  // A member never refutes a suspicion.
  "no-refute": {
    seed: ["membership", 2],
    replacements: [
      [
        "cluster/swim/merge-rules.ts",
        '"left"): void {\n    const core = this.#core;\n    if (version.epoch !== core.self.epoch)',
        '"left"): void { const core = this.#core; if (true)',
      ],
    ],
  },
  // A removed member is accepted again.
  "removed-can-return": {
    seed: ["membership", 16],
    replacements: [
      [
        "cluster/swim/merge-rules.ts",
        "if (entry.rank === REMOVED) return false;",
        "if (entry.rank === REMOVED) return true;",
      ],
    ],
  },
  // A stale suspicion overrides a newer incarnation.
  "suspect-beats-newer": {
    seed: ["membership", 2],
    replacements: [
      [
        "cluster/swim/merge-rules.ts",
        'if (newer < 0) core.count("stale-facts");\n    else if (newer > 0 ||',
        "if (newer > 0 ||",
      ],
    ],
  },
  // The incarnation is not stored.
  "forgets-incarnation": {
    seed: ["membership", 1],
    replacements: [["cluster/swim/swim.ts", "incarnation: core.reserved,", "incarnation: 0,"]],
  },
  // Dead members are never dialled.
  "no-heal": {
    seed: ["membership", 21],
    replacements: [
      [
        "cluster/swim/dissemination/push-pull.ts",
        "if (path.dialTimer?.live === true) return;",
        "return;",
      ],
    ],
  },
  // Gossip does not notice a pause of the process.
  "no-stall-rule": {
    seed: ["membership", 23],
    replacements: [
      ["cluster/swim/timer-loop.ts", "detectStall(): void {", "detectStall(): void { return;"],
    ],
  },
  // Replayed packets are accepted.
  "no-replay-check": {
    seed: ["membership", 1],
    replacements: [
      [
        "cluster/swim/packets/packet-handler.ts",
        'verdict === "fresh"',
        'verdict === "fresh" || verdict === "replay"',
      ],
    ],
  },
  // Relayed probes are never released.
  "leaks-relays": {
    seed: ["membership", 1],
    replacements: [
      [
        "cluster/swim/probing/prober.ts",
        'this.#nack(relay, "timeout"));',
        'this.#nack(relay, "timeout")); return;',
      ],
    ],
  },
  // A local send error ends the probe.
  "stops-probing-on-local-error": {
    failingTest: ["test/sim/single-rules.test.ts", "fail with a local send error"],
    replacements: [
      [
        "cluster/swim/probing/prober.ts",
        "to.port) return;\n    this.#probeIndirectly(probe);",
        "to.port) return; this.#settle(probe);",
      ],
    ],
  },
  // Sends are not blocked after a stall, a start or a reconnect.
  "no-pull-gate": {
    seed: ["alerts", 8],
    replacements: [
      [
        "ownership/dispatch/send-queue-runner.ts",
        "return ports.isReturning?.() || logSync.isShut ||",
        "return",
      ],
    ],
  },
  // Events are sent although a newer one of their ID was sent already.
  "no-order": {
    seed: ["alerts", 14],
    replacements: [
      [
        "ownership/dispatch/send-queue-runner.ts",
        'order === 0 ? sent : { reason: "superseded" }',
        "order === 0 ? sent : undefined",
      ],
    ],
  },
  // Completions from other owners are ignored.
  "ignores-done": {
    seed: ["alerts", 1],
    replacements: [["ownership/protocol/inbox.ts", "this.#done(from, message);", ""]],
  },
  // A slow send is never announced to the waiting owners, not even in a log sync.
  "no-hold": {
    seed: ["alerts", 16],
    replacements: [
      ["ownership/protocol/log-sync-server.ts", "this.#deps.dispatch.sends.holds()", "[]"],
      [
        "ownership/dispatch/sends.ts",
        "sendHold(send: PendingSend): void {",
        "sendHold(send: PendingSend): void { return;",
      ],
    ],
  },
  // A batch that was not delivered is not sent again.
  "forgets-batches": {
    seed: ["alerts", 36],
    replacements: [
      [
        "ownership/protocol/outbox.ts",
        '"batch_repeated");\n    if (rankings.isGone(to))',
        '"batch_repeated"); if (true)',
      ],
    ],
  },
  // A producer never forwards an event that it expects the first owner to raise.
  "trusts-first-word": {
    seed: ["alerts", 81],
    replacements: [
      [
        "ownership/dedup/forward-suppression.ts",
        '"first_owner_missed");\n    }',
        '"first_owner_missed"); } return;',
      ],
    ],
  },
  // Waiting owners never take over.
  "no-takeover": {
    seed: ["alerts", 47],
    replacements: [
      [
        "ownership/dispatch/takeover-delay.ts",
        "const renewed = this.#renewedAt(send) + rank",
        "return { at: Infinity, why }; const renewed = rank",
      ],
    ],
  },
  // An older completion replaces a newer one.
  "older-completion-wins": {
    seed: ["alerts", 10],
    replacements: [["ownership/pending/completions.ts", "if (isOlder) return false;", ""]],
  },
  // Producers that are not owners never drop their copies.
  "keeps-copies": {
    seed: ["alerts", 5],
    replacements: [
      [
        "ownership/protocol/inbox.ts",
        'if (pending.role === "watcher") {\n      addSent',
        "if (false) { addSent",
      ],
    ],
  },
  // Every owner acts as the first owner.
  "everybody-first": {
    seed: ["alerts", 1],
    replacements: [
      [
        "ownership/dispatch/takeover-delay.ts",
        "if (rank === 0) return { at:",
        "return { at: received, why }; return { at:",
      ],
      [
        "ownership/dispatch/send-queue-runner.ts",
        "pending.solo || takeoverDelay.isExcused(send)",
        "true",
      ],
    ],
  },
  // Delivery does not notice a pause of the process.
  "no-stall": {
    seed: ["alerts", 8],
    replacements: [
      ["ownership/core-runner.ts", "#checkStall(): void {", "#checkStall(): void { return;"],
    ],
  },
  // An unresponsive member counts as gone immediately.
  "silence-is-gone": {
    replacements: [
      ["ownership/components.ts", "new OwnerLiveness(delayMs)", "new OwnerLiveness(0)"],
    ],
  },
  // Completions are not sent to the member that would become the first owner.
  "forgets-heirs": {
    replacements: [
      ["ownership/protocol/outbox.ts", "rankings.successorsOf(pending.event.topic, self)", "[]"],
    ],
  },
  // The ranking ignores failure domains.
  "ignores-places": {
    seed: ["zones", 2],
    replacements: [
      ["cluster/placement/ranking.ts", "new FailureDomains(present)", "new FailureDomains([])"],
    ],
  },
};
