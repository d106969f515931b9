/** Data that updates by itself, for components. */

import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { connection, type Reach, Refusal } from "./api.ts";
import { Poller } from "./poller.ts";

export interface Polled<T> {
  /** The last good answer, which stays while the server is away. */
  readonly data: T | undefined;
  /** The reason why there is no newer answer; undefined when there is one. */
  readonly refusal: Refusal | undefined;
  /** When `data` came. */
  readonly at: number;
  /** Asks at once. */
  readonly again: () => void;
}

type State<T> = Omit<Polled<T>, "again">;

const NOTHING = { data: undefined, refusal: undefined, at: 0 };

/** The last good answers of pages: who comes back sees them until there are new ones. */
const known = new Map<string, State<unknown>>();
const KNOWN_MAX = 50;

function keep(key: string, state: State<unknown>): void {
  known.delete(key);
  known.set(key, state);
  const [oldest] = known.keys();
  if (known.size > KNOWN_MAX && oldest !== undefined) known.delete(oldest);
}

/** Somebody else may look next. */
export function forgetAnswers(): void {
  known.clear();
}

/** The pollers of the page that is open. */
const pollers = new Set<Poller<unknown>>();

/** The greatest age of data on the page whose new answer is overdue, ms; 0 when nothing is. */
export function lateMs(): number {
  return Math.max(0, ...[...pollers].map((poller) => poller.lateMs));
}

/**
 * `key` says what is asked for: when it changes, what is known is forgotten. `load` hands its signal on to requests, which end
 * when they take too long. `inBackground`: also while nobody looks.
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

/** Does the server answer, and whom? */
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
