/**
 * Warns before this process may open no more files and connections.
 *
 * The system then refuses connections silently, so nothing else would show why alerts and writes fail.
 */

import { readdirSync, readFileSync } from "node:fs";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import { errorCode } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";

const LOOK_MS = 10_000;
/** Warned of above this share of the limit, and again after it was below the lower one. */
const HIGH = 0.9;
const LOW = 0.7;

export interface Descriptors {
  /** The number of descriptors that this process may have; `undefined` where the system does not say. */
  limit(): number | undefined;
  /** The number of descriptors that it has now. */
  used(): number;
}

export function watchDescriptors(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  descriptors: Descriptors = ownDescriptors,
): Cancel {
  const limit = descriptors.limit();
  if (limit === undefined) return () => {};
  let isHigh = false;
  return everyAligned(clock, LOOK_MS, () => {
    const used = descriptors.used();
    if (!isHigh && used >= HIGH * limit) {
      log.error("hardly any file descriptors are left: connections and files will be refused", {
        // Counting them takes one, too.
        used: Math.min(used, limit),
        limit,
        advice: "raise LimitNOFILE= of the service, or ulimit -n before the start",
      });
    }
    isHigh = used >= (isHigh ? LOW : HIGH) * limit;
  });
}

const ownDescriptors: Descriptors = {
  limit() {
    try {
      const soft = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
      return soft === undefined ? undefined : Number(soft);
    } catch {
      return undefined;
    }
  },
  used() {
    try {
      return readdirSync("/proc/self/fd").length;
    } catch (error) {
      return errorCode(error) === "EMFILE" ? Number.POSITIVE_INFINITY : 0;
    }
  },
};
