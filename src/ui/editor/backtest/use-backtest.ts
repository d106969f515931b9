/** Runs a debounced backtest whenever the script changes, and keeps the last result. */

import { useEffect, useRef, useState } from "preact/hooks";
import { get, post, type Refusal } from "../../api/api.ts";
import type { Report, ScriptVars } from "../answers.ts";

/** The input of a backtest. */
export type PastData =
  | { readonly recording: string }
  | { readonly start: string; readonly stop: string };

export interface PastChoice {
  readonly data: PastData;
  /** The start of a sentence, such as "In the last 24 hours". */
  readonly words: string;
}

export interface Trial {
  readonly script: string;
  readonly vars: ScriptVars;
  readonly dbrps: readonly { readonly db: string; readonly rp: string }[];
  readonly id: string;
  readonly choice: PastChoice;
}

export interface Tried {
  /** The last successful report. */
  readonly report: Report | undefined;
  readonly trial: Trial | undefined;
  /** The error of the last backtest, or an empty string. */
  readonly problem: string;
  readonly isRunning: boolean;
  /** The report is an estimate, computed from the minimum and maximum of each interval. */
  readonly isQuick: boolean;
  /** The progress of the exact count from 0 to 1, if it is known. */
  readonly share: number | undefined;
}

export interface Steering {
  /** Stops the exact count for the current time range, and keeps the estimate. */
  readonly stop: () => void;
  /** Restarts the exact count. */
  readonly goOn: () => void;
}

const NOTHING: Tried = {
  report: undefined,
  trial: undefined,
  problem: "",
  isRunning: false,
  isQuick: false,
  share: undefined,
};

/** The polling interval for progress. */
const SHARE_MS = 1000;

const REST_MS = 500;

/**
 * Delays the exact count so that the estimate renders first. The count uses every core, and the
 * browser may be on the same machine.
 */
const LOOK_MS = 1000;

interface How {
  /** Requests an estimate. */
  readonly quick?: boolean;
  /** An ID for polling the progress. */
  readonly name?: string;
}

export function askFor(
  { choice, ...trial }: Trial,
  signal?: AbortSignal,
  how: How = {},
): Promise<Report> {
  return post<Report>("/backtests", { ...trial, ...choice.data, ...how }, signal);
}

/** Returns the contents of a `.case` file for `kapacitor test`. */
export async function askForCase({ choice, ...trial }: Trial): Promise<string> {
  const answer = await post<{ readonly case: string }>("/backtests/case", {
    ...trial,
    ...choice.data,
  });
  return answer.case;
}

/** If the request is undefined, nothing runs and the previous result is kept. */
export function useTried(trial: Trial | undefined): Tried & Steering {
  const [tried, setTried] = useState(NOTHING);
  const isFirst = useRef(true);
  /** The time range that the server has fully read and cached, so it needs no estimate. */
  const known = useRef<PastChoice>(undefined);
  const [stopped, setStopped] = useState<PastChoice>();
  const isStopped = trial !== undefined && stopped === trial.choice;
  /** Part of the effect key, so that every restart runs again, even after a failure. */
  const [wanted, setWanted] = useState(0);
  const key = trial === undefined ? "" : JSON.stringify([trial, isStopped, wanted]);
  useEffect(() => {
    if (trial === undefined) return undefined;
    const { choice } = trial;
    const gone = new AbortController();
    const { signal } = gone;
    const change = (more: (before: Tried) => Partial<Tried>): void => {
      if (!signal.aborted) setTried((before) => ({ ...before, ...more(before) }));
    };
    // The estimate is already shown when the user stops or restarts the exact count.
    const isLookedAt = tried.isQuick && JSON.stringify(tried.trial) === JSON.stringify(trial);
    const run = async (): Promise<void> => {
      if (isLookedAt && isStopped) return change(() => ({ isRunning: false }));
      change(() => ({ isRunning: true, share: undefined }));
      const hasQuick = "start" in choice.data && known.current !== choice;
      if (hasQuick && !isLookedAt) {
        // Ignore errors here. The exact count will report them.
        const report = await askFor(trial, signal, { quick: true }).catch(() => undefined);
        if (report !== undefined) change(() => ({ report, trial, problem: "", isQuick: true }));
        if (isStopped && report !== undefined) return change(() => ({ isRunning: false }));
        if (report !== undefined) await new Promise((done) => setTimeout(done, LOOK_MS));
        if (signal.aborted) return;
      }
      const name = crypto.getRandomValues(new Uint32Array(2)).join("-");
      const timer = setInterval(() => {
        get<{ readonly read: number }>(`/backtests/${name}`, signal).then(
          ({ read }) => change(() => ({ share: read })),
          () => {},
        );
      }, SHARE_MS);
      try {
        const report = await askFor(trial, signal, { name });
        if (!signal.aborted) known.current = choice;
        change(() => ({ report, trial, problem: "", isRunning: false, isQuick: false }));
      } catch (error) {
        const problem = (error as Refusal).message;
        // Keep the previous result only if it is for the same data.
        change(({ trial: last }) =>
          last?.choice === choice
            ? { trial: last, problem, isRunning: false }
            : { ...NOTHING, problem },
        );
      } finally {
        clearInterval(timer);
      }
    };
    const timer = setTimeout(run, isFirst.current || isLookedAt ? 0 : REST_MS);
    isFirst.current = false;
    return () => {
      clearTimeout(timer);
      gone.abort();
    };
  }, [key]);
  return {
    ...tried,
    stop: () => setStopped(trial?.choice),
    goOn: () => {
      setStopped(undefined);
      setWanted((times) => times + 1);
    },
  };
}
