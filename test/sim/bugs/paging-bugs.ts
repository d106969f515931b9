/** Each bug undoes the fix in the named commit. Generated stories detect all but two of them. */

import type { Bug } from "./bugs.ts";

const bug = (story: number, file: string, correct: string, faulty: string): Bug => ({
  story,
  replacements: [[file, correct, faulty]],
});

export const PAGING_BUGS: Readonly<Record<string, Bug>> = {
  // 8c1d6d749
  "backlog-pages-nobody": bug(
    32,
    "delivery/late-data/caught-up-events.ts",
    "  ended: readonly LateFiring[],\n): boolean {",
    "  ended: readonly LateFiring[],\n): boolean { return false;",
  ),
  // 588a8933d
  "action-covers-one-severity": bug(
    178,
    "alert/acks/ack-service.ts",
    "topic === RULES_TOPIC ? otherSeverityIds(id) : []",
    "[]",
  ),
  // 173501de5
  "fallback-name-is-ignored": bug(
    4,
    "alertmanager/config/handlers.ts",
    "const handler = withFallbacks(one);",
    "const handler = one;",
  ),
  // 96cbb3929
  "recurring-event-pages-all": bug(
    788,
    "delivery/escalation/plan.ts",
    "pages.filter(({ isSent }) => !isSent)",
    "pages.filter(({ isSent }) => !isSent || (!this.#record.event?.recoverable && !this.#record.isNotified))",
  ),
  // 5b31a62bd
  "non-owner-loses-incident": {
    failingTest: ["test/alert/topic-merge.test.ts", "has lasted since the known event"],
    replacements: [
      [
        "alert/incident.ts",
        "mine.incident !== undefined || isContinued",
        "mine.incident !== undefined || (isContinued && mine.level !== OK && state.level !== OK && state.time.ms - mine.time.ms < INCIDENT_RETURNS_MS)",
      ],
    ],
  },
  // 5524e00ba
  "key-acknowledges-unheard": bug(
    733,
    "http/ack/callbacks.ts",
    "if (heard === undefined) return true;",
    "return true;",
  ),
  // ce436b2c4
  "fallback-gets-no-ack": bug(
    5,
    "delivery/oncall/relay.ts",
    "target?.routed?.groups?.forwardsAcks ?? target?.forwardsAcks ?? false",
    "false",
  ),
  // 15b166319
  "fallback-is-not-reopened": bug(
    716,
    "delivery/oncall/relay.ts",
    "reopensForOpenAlert: true",
    "reopensForOpenAlert: false",
  ),
  // 72d4055ca
  "late-unack-pages-nobody": bug(
    718,
    "delivery/escalation/round.ts",
    "!ofLastPerson(records, order).some(wasPaged)",
    "true",
  ),
  // c76bd636f
  "fallback-resolves-early": bug(
    1061,
    "handlers/alertmanager/attempt.ts",
    "[...events, ...others]",
    "events",
  ),
  // 13ea87bdd
  "only-new-alerts-reopen": {
    failingTest: ["test/delivery/routes/routed-topics.test.ts", "reopens it when it returns"],
    replacements: [
      [
        "delivery/routes/group-plan.ts",
        "acks.of(alert.topic, alert.id) === undefined ||",
        "(isNews && acks.of(alert.topic, alert.id) === undefined) ||",
      ],
    ],
  },
  // 71290d774
  "added-person-waits-anew": {
    story: 109,
    replacements: [
      ["delivery/escalation/timers.ts", "line === undefined ? [] : records.of(own.topic)", "[]"],
      [
        "delivery/escalation/planned-pages.ts",
        "const pagedMs = (sentMs === NEVER ? this.#expectedMs(first.planned) : sentMs)",
        "const pagedMs = (sentMs === NEVER ? this.#expectedMs(first.planned) : Math.max(sentMs, this.#facts.isCounted ? this.#facts.startMs : 0))",
      ],
    ],
  },
  // 76e0cb9b2
  "corrected-number-is-not-paged": bug(
    3,
    "handlers/kinds/twilio.ts",
    'receiverKey(section.text("account-sid"), number)',
    'receiverKey(section.text("account-sid"))',
  ),
  // 2143f5215
  "page-omits-upcoming-alerts": bug(
    11,
    "delivery/grouping/grouper.ts",
    "const upcoming = this.#upcoming(group, sent);",
    "const upcoming = [];",
  ),
};
