/**
 * Creates the components of alert ownership and wires them together.
 *
 * Components depend on each other in cycles, so a constructor must not call another component.
 */

import { Rankings } from "#cluster/placement/ranking.ts";
import type { ClusterView, MemberId } from "#cluster/ports.ts";
import type { Random } from "#lib/random.ts";
import { TimerHeap } from "#lib/timer-heap.ts";
import { ReasonCounts } from "./counters.ts";
import { Acceptance } from "./dedup/acceptance.ts";
import { Intake } from "./dedup/deduplicator.ts";
import { KeptEvents } from "./dedup/disputed-events.ts";
import { FirstWord } from "./dedup/forward-suppression.ts";
import { Watchers } from "./dedup/producer-copies.ts";
import { Dispatch } from "./dispatch/dispatch.ts";
import { Departure } from "./handoff.ts";
import type { PlantedAlertBug } from "./injected-bugs.ts";
import { Outputs } from "./outputs.ts";
import { Runners } from "./owners/inline-topic-members.ts";
import { InlineTopics } from "./owners/inline-topic-sharing.ts";
import { Absences } from "./owners/owner-liveness.ts";
import { Topology } from "./owners/topology.ts";
import { Completions } from "./pending/completions.ts";
import { Journal } from "./pending/journal.ts";
import { HeldEvents } from "./pending/pending-events.ts";
import { Persistence } from "./pending/persistence.ts";
import { Placement } from "./pending/rebalancer.ts";
import { RecentKeys } from "./pending/recent-keys.ts";
import type { CoreOptions, CorePorts } from "./ports.ts";
import { NoticeInbox } from "./protocol/inbox.ts";
import { type PullHost, Pulls } from "./protocol/log-sync-client.ts";
import { PullAnswers } from "./protocol/log-sync-server.ts";
import { Outbox } from "./protocol/outbox.ts";
import type { CompletionEntry } from "./protocol/peer-messages.ts";
import { Questions } from "./protocol/takeover-check.ts";

/** The initial state when the process starts. */
export interface CoreStart {
  readonly view: ClusterView;
  /** The current core time: monotonic ms, excluding process stalls. */
  readonly now: number;
  /** The completions loaded from disk. */
  readonly completions: Iterable<CompletionEntry>;
}

/** Values that all components share. */
type Shared =
  | "boot"
  | "counts"
  | "delayMs"
  | "fullSyncMs"
  | "isAlone"
  | "isInline"
  | "isLeaving"
  | "isLinked"
  | "now"
  | "others"
  | "outputs"
  | "planted"
  | "ports"
  | "random"
  | "rankings"
  | "self"
  | "timers";

/** A component's dependencies: the named components and the shared values. */
export type Host<Part extends keyof CoreParts> = Pick<CoreParts, Shared | Part>;

export class CoreParts {
  readonly self: MemberId;
  /** Identifies this run of the process. */
  readonly boot: string;
  readonly delayMs: number;
  readonly fullSyncMs: number;
  readonly ports: CorePorts;
  readonly random: Random;
  readonly outputs = new Outputs();
  readonly timers = new TimerHeap();
  readonly counts = new ReasonCounts();
  /** Returns the core time: monotonic ms, excluding process stalls. */
  readonly now: () => number;
  /** True if there is no other member. */
  readonly isAlone = (): boolean => this.topology.isAlone;
  /** True if this member is leaving. */
  readonly isLeaving = (): boolean => this.departure.isLeaving;
  /** Returns the other members of the cluster. */
  readonly others = (): readonly MemberId[] =>
    this.rankings.members.filter((member) => member !== this.self);
  readonly isLinked = (member: MemberId): boolean => this.absences.link(member) === "up";
  /** True for an inline topic, which is shared only by the members that run its task. */
  readonly isInline: (topic: string) => boolean;
  readonly planted: (bug: PlantedAlertBug) => boolean;

  // State.
  readonly rankings: Rankings;
  readonly absences: Absences;
  readonly runners: Runners;
  readonly completions: Completions;
  readonly journal: Journal;
  readonly recent = new RecentKeys((...raised) => this.kept.isOverruled(...raised));

  // Processing of events and peer messages.
  readonly kept: KeptEvents;
  readonly outbox: Outbox;
  readonly persistence: Persistence;
  readonly events: HeldEvents;
  readonly dispatch: Dispatch;
  readonly acceptance: Acceptance;
  readonly watchers: Watchers;
  readonly firstWord: FirstWord;
  readonly intake: Intake;
  readonly inbox: NoticeInbox;

  // Membership and task changes.
  readonly inline: InlineTopics;
  readonly placement: Placement;
  readonly pullAnswers: PullAnswers;
  readonly pulls: Pulls;
  readonly questions: Questions;
  readonly departure: Departure;
  readonly topology: Topology;

  /** `now` returns the core time. */
  constructor(
    ports: CorePorts,
    random: Random,
    { boot, delayMs, fullSyncMs, isInline, planted }: CoreOptions,
    { completions, now, view }: Omit<CoreStart, "now"> & { now(): number },
  ) {
    this.self = view.localId;
    this.boot = boot;
    this.delayMs = delayMs;
    this.fullSyncMs = fullSyncMs;
    this.ports = ports;
    this.random = random;
    this.now = now;
    this.isInline = (topic) => isInline?.(topic) === true;
    this.planted = (bug) => planted?.has(bug) === true;

    this.runners = new Runners(this.self);
    this.rankings = new Rankings(
      (topic) => (this.isInline(topic) ? this.runners.groupOf(topic) : undefined),
      this.planted("ignores-places"),
    );
    this.absences = new Absences(this.planted("silence-is-gone") ? 0 : delayMs);
    this.completions = new Completions(this.planted("older-completion-wins"));
    for (const entry of completions) this.completions.merge(entry);
    this.journal = new Journal(boot, (event) => ports.levelBefore(event));

    this.kept = new KeptEvents(this);
    this.outbox = new Outbox(this);
    this.persistence = new Persistence(this);
    this.events = new HeldEvents(this);
    this.dispatch = new Dispatch(this);
    this.acceptance = new Acceptance(this);
    this.watchers = new Watchers(this);
    this.firstWord = new FirstWord(this);
    this.intake = new Intake(this);
    this.inbox = new NoticeInbox(this);

    this.inline = new InlineTopics(this);
    this.placement = new Placement(this);
    this.pullAnswers = new PullAnswers(this);
    this.questions = new Questions(this);
    this.pulls = new Pulls(this.#pullHost());
    this.departure = new Departure(this);
    this.topology = new Topology(this, view);
    this.pulls.started();
    this.topology.start();
  }

  #pullHost(): PullHost {
    const { absences, completions, dispatch, outputs, pullAnswers, questions, rankings } = this;
    return {
      ...this,
      isAway: (member) => rankings.isAway(member),
      isLost: (member) => !["up", undefined].includes(absences.link(member)),
      digest: () => completions.digest,
      sameOwners: (answer) => pullAnswers.isSameTable(answer),
      ask: (from, request) => outputs.push({ kind: "pull", from, request }),
      learn: (from, { entries, holds }) =>
        dispatch.runner.together(() => {
          for (const entry of entries) dispatch.done(entry, "pull");
          for (const lane of holds) dispatch.hold(lane, from, "queued");
        }),
      opened: () => dispatch.runner.runBlocked(),
      answered: (from) => questions.answered(from),
    };
  }
}
