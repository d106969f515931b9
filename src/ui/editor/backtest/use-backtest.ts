/** Tries the script on past data whenever it has changed and rests, and keeps what came out. */

import { useEffect, useRef, useState } from "preact/hooks";
import { get, post, type Refusal } from "../../api/api.ts";
import type { Report, ScriptVars } from "../answers.ts";

/** The data on which the script is tried. */
export type PastData =
  | { readonly recording: string }
  | { readonly start: string; readonly stop: string };

export interface PastChoice {
  readonly data: PastData;
  /** As the beginning of a sentence: "In the last 24 hours". */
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
  /** The last good one. */
  readonly report: Report | undefined;
  readonly trial: Trial | undefined;
  /** The reason why the current script has no report; may be empty. */
  readonly problem: string;
  readonly isRunning: boolean;
  /** Counted on the lowest and highest values of short times: about right. */
  readonly isQuick: boolean;
  /** The share of the data that is counted exactly, from 0 to 1; absent where it is not known. */
  readonly share: number | undefined;
}

export interface Steering {
  /** The quick count is enough, for these hours. */
  readonly stop: () => void;
  /** The quick count is not enough. */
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

/** So often is asked how far it is, ms. */
const SHARE_MS = 1000;

/** Typing and dragging rest so long before the server is asked, ms. */
const REST_MS = 500;

/** The quick look is drawn before the exact count begins, which takes all processors, perhaps the browser's too, ms. */
const LOOK_MS = 1000;

interface How {
  /** Asks for extremes alone. */
  readonly quick?: boolean;
  /** To ask how far it is. */
  readonly name?: string;
}

export function askFor(
  { choice, ...trial }: Trial,
  signal?: AbortSignal,
  how: How = {},
): Promise<Report> {
  return post<Report>("/backtests", { ...trial, ...choice.data, ...how }, signal);
}

/** The text of a `.case` file: `kapacitor test` runs it. */
export async function askForCase({ choice, ...trial }: Trial): Promise<string> {
  const answer = await post<{ readonly case: string }>("/backtests/case", {
    ...trial,
    ...choice.data,
  });
  return answer.case;
}

/** `undefined`: there is nothing to try at the moment; what came out before stays. */
export function useTried(trial: Trial | undefined): Tried & Steering {
  const [tried, setTried] = useState(NOTHING);
  const isFirst = useRef(true);
  /** Hours whose every point the server has read: it has them for the next script, too. */
  const known = useRef<PastChoice>(undefined);
  const [stopped, setStopped] = useState<PastChoice>();
  const isStopped = trial !== undefined && stopped === trial.choice;
  /** Counts the requests to continue with the exact count, so that each one tries again, also after a failure. */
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
    // Somebody stops the exact count, or wants it after all: the quick one is there.
    const isLookedAt = tried.isQuick && JSON.stringify(tried.trial) === JSON.stringify(trial);
    const run = async (): Promise<void> => {
      if (isLookedAt && isStopped) return change(() => ({ isRunning: false }));
      change(() => ({ isRunning: true, share: undefined }));
      const hasQuick = "start" in choice.data && known.current !== choice;
      if (hasQuick && !isLookedAt) {
        // Where there is no quick look the exact one says what is wrong.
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
        // A result of other data says nothing of these.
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
