/**
 * `share-times`: exchanges the last run times of actions that one member performs for the whole
 * cluster. Both sides keep the later time.
 */

import { WireError } from "../ports.ts";
import { defineCall, wireList, wireNumber, wireRecord, wireText } from "../rpc/define-call.ts";

export interface SharedTimes {
  /** Identifies the node, using the same naming scheme as inline alert topics. */
  readonly duty: string;
  /** Each action with its last run time, in ms of data time. */
  readonly times: readonly (readonly [what: string, at: number])[];
}

/** Sanity limit, far above the number of resources that a task autoscales. */
export const SHARED_TIMES_MAX = 10_000;

function readTimes(input: unknown): SharedTimes {
  const raw = wireRecord(input, "times");
  return {
    duty: wireText(raw["duty"], "duty"),
    times: wireList(raw["times"], "times", SHARED_TIMES_MAX).map((item) => {
      const [what, at, ...rest] = wireList(item, "time", 2);
      if (rest.length > 0) throw new WireError("time: two parts expected");
      return [wireText(what, "what"), wireNumber(at, "at")] as const;
    }),
  };
}

export const shareTimes = defineCall<SharedTimes, SharedTimes>({
  number: 23,
  name: "share-times",
  parseRequest: readTimes,
  parseAnswer: readTimes,
});
