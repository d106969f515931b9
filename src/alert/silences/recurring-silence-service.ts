/** Manages recurring silences for the API, and creates their occurrences. */

import { type Cancel, type Clock, every } from "#lib/clock.ts";
import { type EditResult, Edits, refused, saving } from "#lib/edits.ts";
import { errorMessage } from "#lib/errors.ts";
import { encodeJson } from "#lib/formats/json.ts";
import type { Log } from "#lib/log.ts";
import type { SharedChange, SharedTable } from "#lib/shared-records.ts";
import { SILENCE_PLANS_AHEAD_MS, SILENCE_PLANS_LOOK_MS } from "../limits.ts";
import { readPlan, type SilencePlan, silencesOf } from "./recurring-silence.ts";
import { silenceStatus } from "./silence.ts";
import type { SilenceService } from "./silence-service.ts";

export interface PlanParts {
  readonly plans: SharedTable<SilencePlan>;
  readonly silences: Pick<SilenceService, "get" | "plan" | "expire">;
  readonly clock: Clock;
  readonly log: Log;
}

export class PlanService {
  readonly #parts: PlanParts;
  readonly #edits: Edits;
  #cancel: Cancel = () => {};

  constructor(parts: PlanParts) {
    this.#parts = parts;
    this.#edits = new Edits(() => parts.clock.now().ms);
    parts.plans.onChange(async (changes) => {
      for (const change of changes) await this.#follow(change);
    });
  }

  /** Starts creating occurrences. */
  open(): void {
    const look = async (): Promise<void> => {
      for (const plan of this.#parts.plans.list()) await this.#make(plan);
    };
    this.#cancel = every(this.#parts.clock, SILENCE_PLANS_LOOK_MS, () => void look());
    void look();
  }

  close(): void {
    this.#cancel();
  }

  list(): readonly SilencePlan[] {
    return this.#parts.plans.list();
  }

  /** Validates a recurring silence. Returns an error message or `undefined`. */
  check(given: unknown): string | undefined {
    const read = readPlan(given);
    return read.ok ? undefined : read.error;
  }

  save(given: unknown): Promise<EditResult<SilencePlan>> {
    const { plans } = this.#parts;
    return this.#edits.edit(readPlan(given), (plan) =>
      encodeJson(plans.get(plan.id)) === encodeJson(plan)
        ? saving(plan)
        : saving(plan, plans.put(plan)),
    );
  }

  /** Deletes a recurring silence and expires its occurrences. */
  delete(id: string): Promise<EditResult<string>> {
    const { plans } = this.#parts;
    return this.#edits.edit({ ok: true, value: id }, () =>
      plans.get(id) === undefined
        ? refused("unknown", `there is no plan ${id}`)
        : saving(id, plans.delete(id)),
    );
  }

  /**
   * Expires the occurrences that no longer match the definition. The others continue without a gap.
   */
  async #follow({ now, before }: SharedChange<SilencePlan>): Promise<void> {
    const wanted = now === undefined ? [] : await this.#make(now);
    if (before === undefined) return;
    const { silences, clock } = this.#parts;
    const time = clock.now();
    // Look twice as far ahead, because a member with a fast clock may have created later
    // occurrences.
    for (const { id } of silencesOf(before, time.ms, time.ms + 2 * SILENCE_PLANS_AHEAD_MS)) {
      const silence = silences.get(id);
      if (silence === undefined || wanted.includes(id)) continue;
      if (silenceStatus(silence, time) !== "expired") await this.#try(before, silences.expire(id));
    }
  }

  /**
   * Creates the upcoming occurrences and returns their IDs. One that a user has expired stays
   * expired.
   */
  async #make(plan: SilencePlan): Promise<readonly string[]> {
    const { silences, clock } = this.#parts;
    const { ms } = clock.now();
    const wanted = silencesOf(plan, ms, ms + SILENCE_PLANS_AHEAD_MS);
    for (const one of wanted) {
      if (silences.get(one.id) === undefined) await this.#try(plan, silences.plan(one));
    }
    return wanted.map(({ id }) => id);
  }

  async #try({ id }: SilencePlan, edit: ReturnType<SilenceService["plan"]>): Promise<void> {
    const why = await edit.then(
      (end) => (end.kind === "refused" ? end.error : undefined),
      (error: unknown) => errorMessage(error),
    );
    if (why !== undefined) this.#parts.log.error("a plan's silence fails", { plan: id, err: why });
  }
}
