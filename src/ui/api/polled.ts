/** Hooks that poll the API. */

import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { connection, type Reach, Refusal } from "./api.ts";
import { Poller } from "./poller.ts";

export interface Polled<T> {
  /** The last successful response. It is kept while requests fail. */
  readonly data: T | undefined;
  /** The error of the last request, if it failed. */
  readonly refusal: Refusal | undefined;
  /** When `data` was received. */
  readonly at: number;
  /** Polls immediately. */
  readonly again: () => void;
}

type State<T> = Omit<Polled<T>, "again">;

const NOTHING = { data: undefined, refusal: undefined, at: 0 };

/** Caches the last responses, so that a page renders immediately when the user returns to it. */
const known = new Map<string, State<unknown>>();
const KNOWN_MAX = 50;

function keep(key: string, state: State<unknown>): void {
  known.delete(key);
  known.set(key, state);
  const [oldest] = known.keys();
  if (known.size > KNOWN_MAX && oldest !== undefined) known.delete(oldest);
}

/** Call when the user changes, so that nobody sees another user's data. */
export function forgetAnswers(): void {
  known.clear();
}

/** The pollers of the current page. */
const pollers = new Set<Poller<unknown>>();

/** Returns the age of the oldest data whose refresh is overdue, or 0 if there is none. */
export function lateMs(): number {
  return Math.max(0, ...[...pollers].map((poller) => poller.lateMs));
}

/**
 * Polls `load`, and caches its result under `key`. `load` must pass its signal to its requests, so
 * that they can time out. With `inBackground`, polling continues while the tab is hidden.
 */
export function usePolled<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
  everyMs: number,
  inBackground = false,
): Polled<T> {
  const before = (): State<T> => (known.get(key) as State<T> | undefined) ?? NOTHING;
  const [state, setState] = useState<State<T> & { readonly key: string }>({ key, ...before() });
  const latest = useRef(load);
  latest.current = load;
  const ask = useRef<() => void>(() => {});

  useEffect(() => {
    const poller = new Poller<T>({
      everyMs,
      inBackground,
      goodMs: known.get(key)?.at,
      load: (signal) => latest.current(signal),
      answered(answer, at) {
        if ("data" in answer) {
          const good = { data: answer.data, refusal: undefined, at };
          keep(key, good);
          setState({ key, ...good });
          return;
        }
        const refusal = asRefusal(answer.error);
        setState((last) => ({ ...(last.key === key ? last : { key, ...before() }), refusal }));
      },
      nowMs: Date.now,
      after(delayMs, run) {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
      isHidden: () => document.hidden,
      isAway: () => connection.reach === "away",
    });
    const look = (): void => poller.looked();
    const follow = (reach: Reach): void => {
      if (reach !== "locked") poller.reached(reach === "there");
    };
    pollers.add(poller as Poller<unknown>);
    connection.listeners.add(follow);
    ask.current = () => poller.ask();
    document.addEventListener("visibilitychange", look);
    poller.ask();
    return () => {
      poller.close();
      pollers.delete(poller as Poller<unknown>);
      connection.listeners.delete(follow);
      document.removeEventListener("visibilitychange", look);
    };
  }, [key, everyMs, inBackground]);

  const again = useCallback(() => ask.current(), []);
  const { data, refusal, at } = state.key === key ? state : before();
  return { data, refusal, at, again };
}

export function useReach(): Reach {
  const [reach, setReach] = useState(connection.reach);
  useEffect(() => {
    connection.listeners.add(setReach);
    setReach(connection.reach);
    return () => {
      connection.listeners.delete(setReach);
    };
  }, []);
  return reach;
}

function asRefusal(error: unknown): Refusal {
  return error instanceof Refusal ? error : new Refusal(-1, String(error));
}
