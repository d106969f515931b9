/** Provides the rows of the alert list, keeping their order while the user interacts with it. */

import type { RefObject } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { LevelName } from "../api/answers.ts";
import type { Alert } from "./alert.ts";
import {
  freshSince,
  type Held,
  held,
  type Listing,
  levelsOf,
  listingOf,
  type Wanted,
} from "./listing.ts";
import type { Alerts } from "./load-alerts.ts";
import { useHold } from "./use-hold.ts";

interface Shown extends Held {
  readonly fresh: ReadonlySet<string>;
  /** Sorts the rows now, even if the pointer is over the list. */
  readonly settle: () => void;
}

export function useListing(
  alerts: Alerts,
  wanted: Wanted,
  box: RefObject<HTMLElement | null>,
): Shown {
  const isHeld = useHold(box);
  const [round, setRound] = useState(0);
  const { filter, by, unfolded } = wanted;
  const now = useMemo(() => listingOf(alerts, wanted), [alerts, filter, by, unfolded]);
  // Changing the filter or grouping always rebuilds the rows, even while they are frozen.
  const asked = useMemo(() => ({}), [filter, by, unfolded, round]);
  const before = useRef<{ readonly asked: object; readonly listing: Listing }>(undefined);
  const isSame = isHeld && before.current?.asked === asked;
  if (!isSame) before.current = { asked, listing: now };
  const shown = useMemo(
    () => (isSame ? held(before.current?.listing ?? now, now, alerts) : { listing: now, news: 0 }),
    [isSame, now, alerts],
  );
  return { ...shown, fresh: useFresh(alerts.open), settle: () => setRound(round + 1) };
}

function useFresh(open: readonly Alert[]): ReadonlySet<string> {
  const levels = useRef<ReadonlyMap<string, LevelName>>(undefined);
  return useMemo(() => {
    const fresh = freshSince(levels.current, open);
    levels.current = levelsOf(open);
    return fresh;
  }, [open]);
}
