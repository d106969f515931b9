/**
 * The log while its page is open. The session ends with the page; when the server ends it, the next one begins by itself. The
 * log goes on in a hidden tab: people try something in another one and come back to see what was logged.
 */

import { useEffect, useRef, useState } from "preact/hooks";
import { follow, type Refusal } from "../api/api.ts";
import { LINES_MAX, type LogLine, newest, readLine } from "./log-line.ts";

/** So often are new lines shown: a busy server writes more than anybody reads. */
const SHOW_MS = 250;
const AGAIN_MS = 1000;

export interface LiveLog {
  /** The latest first. */
  readonly lines: readonly LogLine[];
  /** Lines that came since it was paused. */
  readonly waiting: readonly LogLine[];
  /** The reason why no new lines come; undefined while they do. */
  readonly refusal: Refusal | undefined;
  readonly clear: () => void;
}

const keyOf = ({ at, found }: LogLine): string => `${at} ${found}`;

/**
 * The session gets all levels from `info` on, and the page selects those to show. So each session begins with an `info` line,
 * which proves that the server listens, and earlier errors are there as soon as somebody selects them. `withDebug` adds the level
 * `debug`.
 */
export function useLog(withDebug: boolean, isPaused: boolean): LiveLog {
  const kept = useRef<readonly LogLine[]>([]);
  const count = useRef(0);
  const [shown, setShown] = useState<readonly LogLine[]>([]);
  const [arrived, setArrived] = useState(0);
  const [refusal, setRefusal] = useState<Refusal>();

  useEffect(() => {
    const session = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let fresh: LogLine[] = [];
    /** Each session begins with the last lines: those of the one before are here. */
    let known: ReadonlySet<string> = new Set();
    const take = (): void => {
      clearTimeout(timer);
      timer = undefined;
      kept.current = newest([...fresh.toReversed(), ...kept.current]);
      fresh = [];
      setArrived(count.current);
    };
    const onLine = (text: string): void => {
      const line = readLine(count.current + 1, text);
      if (line === undefined || known.has(keyOf(line))) return;
      count.current++;
      fresh.push(line);
      setRefusal(undefined);
      // A hidden tab's timers are late.
      if (fresh.length >= LINES_MAX) take();
      else timer ??= setTimeout(take, SHOW_MS);
    };
    const path = `/logs/live?last=${LINES_MAX}&lvl=${withDebug ? "debug" : "info"}%2B`;
    const run = async (): Promise<void> => {
      while (!session.signal.aborted) {
        known = new Set(kept.current.map(keyOf));
        await follow(path, session.signal, onLine).catch((error: unknown) => {
          if (!session.signal.aborted) setRefusal(error as Refusal);
        });
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    };
    void run();
    return () => {
      session.abort();
      take();
    };
  }, [withDebug]);

  useEffect(() => {
    if (!isPaused) setShown(kept.current);
  }, [isPaused, arrived]);

  const clear = (): void => {
    kept.current = [];
    setShown([]);
  };
  const last = shown[0]?.id ?? 0;
  const waiting = isPaused ? kept.current.filter(({ id }) => id > last) : [];
  return { lines: shown, waiting, refusal, clear };
}
