/**
 * A simulated cluster that delivers alerts, and that a test drives step by step.
 *
 * The seed varies delays, phases, order and ownership. Failed expectations are collected in `wrong`,
 * so that a scenario can run with many seeds.
 */

import type { HandlerSpec } from "#alert/handlers/handler.ts";
import { IdTable } from "#cluster/messages/member-id.ts";
import { LAN } from "#cluster/swim/options.ts";
import { systemCrypto } from "#cluster/transport/crypto.ts";
import { SeededRandom } from "#lib/random.ts";
import { uuid4 } from "#lib/uuid.ts";
import { AlertRun, programOf } from "../alert-run.ts";
import type { AlertProgram } from "../faults/alert-program.ts";
import type { Operator } from "../faults/operator.ts";
import type { Plan } from "../faults/plan.ts";
import { Checker } from "../invariants/checker.ts";
import type { Endpoints, Send } from "./endpoints.ts";
import { CALM, Network, pair } from "./network.ts";
import { Scheduler } from "./scheduler.ts";
import { SimMember, type World } from "./sim-member.ts";

export interface AlertClusterOptions {
  readonly members?: number;
  readonly redundancy?: number;
  readonly delayMs?: number;
  readonly answerMs?: number;
  /** Events that may wait for one handler, and requests of one at a time. */
  readonly waitingMax?: number;
  readonly inFlightMax?: number;
}

const DAY_MS = 24 * 60 * 60 * 1_000;
const FORM_MS = 30_000;

export class AlertCluster {
  readonly clock = new Scheduler();
  readonly random: SeededRandom;
  readonly members: SimMember[] = [];
  readonly world: World;
  readonly wrong: string[] = [];
  readonly delayMs: number;
  readonly #run: AlertRun;
  #times = 0;
  /** A member's process starts. */
  onStart: (program: AlertProgram, member: SimMember) => void = () => {};

  constructor(seed: number, options: AlertClusterOptions = {}) {
    const { members = 3, redundancy = 2, delayMs = 10_000, answerMs = 20 } = options;
    const { waitingMax, inFlightMax } = options;
    this.random = new SeededRandom(seed);
    this.delayMs = delayMs;
    const network = new Network(this.clock, new SeededRandom(seed ^ 0x5bd1e995));
    network.faults = {
      ...CALM,
      delayMin: 0.1 + this.random.float(),
      delayMean: this.random.float(),
    };
    const alerts = {
      delayMs,
      redundancy,
      answerMs,
      fullSyncMs: 20_000,
      topics: {},
      events: [],
      ...(waitingMax === undefined ? {} : { waitingMax }),
      ...(inFlightMax === undefined ? {} : { inFlightMax }),
    };
    const plan: Plan = {
      seed,
      style: "many",
      members,
      sealed: false,
      mischief: false,
      driftPpm: [],
      safetyMs: 0,
      weather: CALM,
      faults: [],
      core: [],
      alerts,
    };
    const checker = new Checker(LAN);
    const frame = { plan, checker, trace: () => {} };
    this.#run = new AlertRun(alerts, frame);
    this.world = {
      clock: this.clock,
      network,
      crypto: systemCrypto,
      ids: new IdTable(),
      options: LAN,
      keys: [],
      seed,
      disks: true,
      onStep: () => {},
      program: (member, boot) => {
        const program = this.#run.program(this.world, member, boot);
        this.onStart(program, member);
        return program;
      },
    };
    this.#run.open(this.world, this.members);
    for (let i = 0; i < members; i++) this.newMember(redundancy);
  }

  newMember(redundancy = 2): SimMember {
    const id = uuid4(this.random);
    const clusterId = uuid4(this.random);
    const member = new SimMember(this.world, this.members.length, id, clusterId);
    member.redundancy = redundancy;
    member.driftPpm = this.random.below(1_001) - 500;
    this.members.push(member);
    return member;
  }

  get endpoints(): Endpoints {
    const { endpoints } = this.#run;
    if (endpoints === undefined) throw new Error("not opened");
    return endpoints;
  }

  at(index: number): SimMember {
    const member = this.members[index];
    if (member === undefined) throw new Error(`no member ${index}`);
    return member;
  }

  program(member: SimMember): AlertProgram {
    const program = programOf(member);
    if (program === undefined) throw new Error(`member ${member.index} does not run`);
    return program;
  }

  /** Starts all, adds all to the first, and waits until they agree and sends are not held any more. */
  form(): void {
    for (const member of this.members) member.start();
    const [first, ...others] = this.members;
    for (const other of others) if (first !== undefined) this.#run.operator.add(first, other);
    this.until("forming", FORM_MS, () => this.agree());
    this.run(7_000 + this.random.float() * 3_000);
  }

  /** Do all running members see all members alive? */
  agree(): boolean {
    return this.members.every(
      ({ swim }) =>
        swim === undefined ||
        (swim.sizes.members === this.members.length &&
          this.members.every((m) => m.swim === undefined || swim.entry(m.id)?.rank === 0)),
    );
  }

  run(ms: number): void {
    this.clock.runUntil(this.clock.now + ms);
  }

  until(what: string, withinMs: number, holds: () => boolean): void {
    const end = this.clock.now + withinMs;
    while (!holds()) {
      if (this.clock.now >= end) {
        this.wrong.push(`${what}: not within ${withinMs / 1000} s`);
        return;
      }
      this.run(5);
    }
  }

  expect(what: string, holds: boolean): void {
    if (!holds) this.wrong.push(what);
  }

  /** Runs something in a member's process and waits for its end. */
  do<T>(member: SimMember, work: (program: AlertProgram) => Promise<T>): T | Error {
    let result: { readonly value: T | Error } | undefined;
    member.run(() => {
      work(this.program(member)).then(
        (value) => {
          result = { value };
        },
        (error: unknown) => {
          result = { value: error instanceof Error ? error : new Error(String(error)) };
        },
      );
    });
    this.until("an operation", 60_000, () => result !== undefined);
    return result === undefined ? new Error("no result") : result.value;
  }

  get operator(): Operator {
    return this.#run.operator;
  }

  add(adder: SimMember, member: SimMember): void {
    this.operator.add(adder, member);
  }

  /** `member remove`, as typed at `by`. */
  remove(by: SimMember, member: SimMember): Error | undefined {
    const result = this.do(by, (program) => program.membership.remove(member));
    return result instanceof Error ? result : undefined;
  }

  stop(member: SimMember): void {
    this.#run.operator.stop(member);
  }

  handler(topic: string, id: string, more: Partial<HandlerSpec> = {}): HandlerSpec {
    return { id, topic, kind: "endpoint", match: "", options: { name: id }, ...more };
  }

  /** Defines a handler through a member; the error line, if it was refused. */
  define(spec: HandlerSpec, through = this.at(0), force = false): string | undefined {
    const edit = this.do(through, ({ replication }) => replication.create(spec, force));
    if (edit instanceof Error) return edit.message;
    return edit.kind === "refused" ? edit.error : undefined;
  }

  /** Raises an event on members; `at` is its data time, default now and never twice the same. */
  raise(
    what: { topic?: string; id: string; level?: 0 | 1 | 2 | 3; at?: number },
    on: readonly SimMember[] = this.members,
    afterMs: (member: SimMember) => number = () => this.random.float() * 5,
  ): number {
    const at = what.at ?? Math.max(Math.round(this.clock.now), this.#times + 1);
    this.#times = Math.max(this.#times, at);
    const { topic = "t", id, level = 2 } = what;
    for (const member of on) {
      const raised = { at, topic, id, level, by: [] };
      this.clock.after(afterMs(member), () => this.#run.raise(member.index, raised));
    }
    return at;
  }

  /** Sends that an endpoint took. */
  arrivals(filter: { topic?: string; id?: string; handler?: string } = {}): readonly Send[] {
    return this.endpoints.sends.filter(
      (send) =>
        send.acceptedAt !== undefined &&
        (filter.topic ?? send.topic) === send.topic &&
        (filter.id ?? send.id) === send.id &&
        (filter.handler ?? send.handler) === send.handler,
    );
  }

  /** Owners of a topic in rank order, then the others. */
  ranked(topic = "t"): readonly SimMember[] {
    const some = this.members.find((member) => member.program !== undefined) ?? this.at(0);
    const { ranking } = this.program(some).ownership.owners(topic);
    return ranking.map((id) => this.members.find((member) => member.id === id) ?? this.at(0));
  }

  counter(name: string): number {
    let sum = 0;
    for (const member of this.members) {
      sum += programOf(member)?.ownership.counters()[name] ?? 0;
    }
    return sum;
  }

  cut(group: readonly SimMember[]): void {
    for (const a of group) {
      for (const b of this.members) {
        if (group.includes(b)) continue;
        this.world.network.cut.add(pair(a, b)).add(pair(b, a));
      }
    }
  }

  heal(): void {
    const { network } = this.world;
    for (const cut of [network.cut, network.cutUdp, network.cutTcp, network.cutLarge]) cut.clear();
    for (const member of this.members) member.resume();
  }

  /** Lets days pass on everybody's calendar, without the time between. */
  daysPass(days: number): void {
    for (const member of this.members) member.wallOffsetMs += days * DAY_MS;
  }
}
