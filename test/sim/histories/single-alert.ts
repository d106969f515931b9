/** Runs one alert through the simulator, for tests that expect an exact history. */

import { expect } from "bun:test";
import type { Level } from "#alert/level.ts";
import type { Disturbance, HandlerPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import type { Notification } from "./receivers.ts";
import { simulate } from "./simulation.ts";
import { headline } from "./story.ts";

export const task = "changes";
export const SCRIPT = "changes-inline";

interface Case {
  /** The settings of the handler `h`. Without them, the history is that of the script's handler. */
  readonly handler?: Partial<HandlerPlan>;
  readonly levels: readonly Level[];
  readonly disturbances: readonly Disturbance[];
  readonly members?: number;
  readonly isWriteRetried?: boolean;
  readonly isCauseSparse?: boolean;
}

/** The notifications that the handler's receivers accepted. */
export function historyOf(given: Case): readonly Notification[] {
  const { handler, levels, disturbances, members = 1, isWriteRetried = true } = given;
  const recording = simulate({
    seed: 1,
    members,
    handlers: [
      { id: SCRIPT, task: handler?.task ?? task, match: "", isInline: true },
      { id: "h", task, match: "", ...handler },
    ],
    series: [{ task: handler?.task ?? task, host: "a", levels }],
    disturbances,
    isWriteRetried,
    isCauseSparse: given.isCauseSparse ?? false,
    calmMs: 30_000,
  });
  expect(violationsOf(recording).map(headline)).toEqual([]);
  return recording.notifications.filter(
    ({ isAccepted, receiver }) => isAccepted && receiver.startsWith(handler ? "h" : SCRIPT),
  );
}

export function levelsAt(history: readonly Notification[], receiver: string): readonly Level[] {
  return history.filter((one) => one.receiver === receiver).map(({ level }) => level);
}
