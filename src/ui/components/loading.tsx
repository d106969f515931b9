/** The loading, error and stale-data states of a page. */

import type { Refusal } from "../api/api.ts";
import type { Polled } from "../api/polled.ts";
import { Sign, Time } from "./level-icon.tsx";
import { visible } from "./name.tsx";

interface AskingProps {
  readonly what: string;
  readonly refusal: Refusal | undefined;
  /** The permission that the page requires. */
  readonly right?: string;
}

export function Asking({ what, refusal, right = "read" }: AskingProps) {
  if (refusal === undefined || refusal.status === 0)
    return <p class="none page">Loading {what}…</p>;
  return (
    <div class="page none" role="alert">
      <h1 class="unseen">{what}</h1>
      <p class="fault">
        <Sign name="refused" />
        <strong>
          {refusal.status === 403
            ? `You do not have permission to view ${what}.`
            : `Could not load ${what}.`}
        </strong>
      </p>
      <p>{visible(refusal.message)}</p>
      {refusal.status === 403 && (
        <p>
          An administrator can grant the permission with:{" "}
          <code>kapacitor user grant NAME {right}</code>
        </p>
      )}
    </div>
  );
}

/** Warns when a refresh returns an error. The layout has its own banner for no response at all. */
export function Stale({ polled }: { polled: Pick<Polled<unknown>, "refusal" | "at"> }) {
  const { refusal, at } = polled;
  if (refusal === undefined || refusal.status === 0) return null;
  return (
    <p class="fault page" role="alert">
      <Sign name="refused" />
      <span>
        <strong>
          Last updated at <Time at={at} />.
        </strong>{" "}
        Refresh failed: {visible(refusal.message)}
      </span>
    </p>
  );
}
