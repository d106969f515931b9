/**
 * Acknowledges, unacknowledges and reassigns alerts, and reports members that missed the change.
 */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Alert } from "../alerts/alert.ts";
import { post } from "../api/api.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { many } from "../components/format.ts";
import { Sign } from "../components/level-icon.tsx";
import { listed } from "./holder.ts";
import { useNamed } from "./own-name.tsx";

export interface Holding {
  /** The current user's name. Empty until they have entered one. */
  readonly name: string;
  readonly take: (alerts: readonly Alert[]) => void;
  readonly giveBack: (alerts: readonly Alert[]) => void;
  readonly hand: (alerts: readonly Alert[], handler: string) => void;
  readonly note: (alert: Alert, comment: string) => void;
  /** Errors, warnings about unreachable members, and the name prompt. The page must render it. */
  readonly said: ComponentChildren;
}

interface Change {
  readonly action: "take" | "give back" | "hand" | "note";
  readonly user?: string;
  readonly handler?: string;
  readonly comment?: string;
}

/** The maximum number of alerts per request. */
const AT_ONCE = 1000;

/** Returns the addresses of topic owners that could not be reached. */
async function changeAll(alerts: readonly Alert[], change: Change): Promise<readonly string[]> {
  const unreached = new Set<string>();
  for (let from = 0; from < alerts.length; from += AT_ONCE) {
    const named = alerts.slice(from, from + AT_ONCE).map(({ topic, id }) => ({ topic, event: id }));
    const answer = await post<{ readonly unreached: readonly string[] }>("/alerts/acks", {
      alerts: named,
      ...change,
    });
    for (const address of answer.unreached) unreached.add(address);
  }
  return [...unreached];
}

export function useHolding(again: () => void): Holding {
  const { name, run, question } = useNamed();
  const { problem, attempt } = useAttempts(again);
  const [unreached, setUnreached] = useState<readonly string[]>([]);
  const change = (without: string, alerts: readonly Alert[], what: Change): void =>
    void attempt(without, async () => setUnreached(await changeAll(alerts, what)));
  const all = (alerts: readonly Alert[]): string =>
    alerts.length === 1 ? "the alert" : `all ${many(alerts.length, "alert")}`;
  return {
    name,
    take: (alerts) =>
      run((user) =>
        change(`Could not acknowledge ${all(alerts)}`, alerts, { action: "take", user }),
      ),
    giveBack: (alerts) =>
      change(`Could not unacknowledge ${all(alerts)}`, alerts, { action: "give back" }),
    hand: (alerts, handler) =>
      run((user) =>
        change(`Could not reassign to ${handler}`, alerts, { action: "hand", user, handler }),
      ),
    note: (alert, comment) =>
      run((user) => change("Could not add the note", [alert], { action: "note", user, comment })),
    said: (
      <>
        <Problem text={problem} />
        <Unreached addresses={unreached} />
        {question}
      </>
    ),
  };
}

function Unreached({ addresses }: { addresses: readonly string[] }) {
  if (addresses.length === 0) return null;
  const isOne = addresses.length === 1;
  return (
    <p class="fault" role="status">
      <Sign name="waiting" />
      <span>
        <strong>{listed(addresses)} may still send notifications.</strong>{" "}
        {isOne ? "This member is" : "These members are"} unreachable and {isOne ? "does" : "do"} not
        know about this change yet.
      </span>
    </p>
  );
}
