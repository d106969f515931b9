/**
 * Polls for observable conditions. Tests set no time limits of their own, and one generous timeout
 * detects hangs.
 */

import { daemonLogs } from "./daemon-log.ts";
import { HANG_MS } from "./time-limits.ts";

/** Polls continuously for this long, then backs off to leave the CPU to the programs under test. */
const EAGER_MS = 20;
const STEP_SHARE = 0.05;
const STEP_MS_MAX = 50;

const SHOWN_CHARACTERS = 2_000;

/**
 * Polls until `check` returns `true`. Any other value is shown in the timeout error: `until("both
 * arrived", () => received.length === 2 || received)`.
 */
export async function until(what: string, check: () => unknown, boundMs?: number): Promise<void> {
  await watch(what, check, (seen) => seen === true, boundMs);
}

/** Polls until `check` returns a value, and returns it. */
export async function found<T>(
  what: string,
  check: () => T | undefined | false | Promise<T | undefined | false>,
): Promise<T> {
  const isThere = (seen: T | undefined | false): seen is T => seen !== undefined && seen !== false;
  return watch(what, check, isThere);
}

async function watch<Seen, Wanted extends Seen>(
  what: string,
  check: () => Seen | Promise<Seen>,
  isWanted: (seen: Seen) => seen is Wanted,
  boundMs = HANG_MS,
): Promise<Wanted> {
  const start = performance.now();
  for (;;) {
    const seen = await check();
    if (isWanted(seen)) return seen;
    const waited = performance.now() - start;
    if (waited > boundMs) {
      throw new Error(`not within ${boundMs} ms: ${what}${shown(seen)}${daemonLogs()}`);
    }
    if (waited < EAGER_MS) await new Promise<void>((done) => setImmediate(done));
    else await Bun.sleep(Math.min(STEP_MS_MAX, Math.ceil(waited * STEP_SHARE)));
  }
}

function shown(seen: unknown): string {
  if (seen === undefined || seen === false) return "";
  const text = typeof seen === "string" ? seen : Bun.inspect(seen, { depth: 6 });
  const cut = text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
  return `; seen last: ${cut}`;
}
