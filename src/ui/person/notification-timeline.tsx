/** Shows when each of a person's contact methods is notified after an alert fires. */

import { span } from "../components/format.ts";
import { Sign, type SignName } from "../components/level-icon.tsx";
import { visible } from "../components/name.tsx";
import type { Way } from "../oncall/answers.ts";
import { wayTitle } from "../oncall/way-words.ts";
import { afterMs } from "./draft.ts";
import type { Tested } from "./use-tests.ts";

interface Props {
  readonly ways: readonly Way[];
  /** The results of test notifications. */
  readonly tests: ReadonlyMap<Way, Tested>;
  /** The delay before the alert escalates to the next person. Undefined if it does not. */
  readonly nextMs: number | undefined;
}

interface Step {
  /** Milliseconds after the alert fires. */
  readonly at: number;
  readonly word: string;
  readonly sign: SignName;
}

/** The minimum flex-grow, so that every step has room for its label. */
const LEAST = 1;

export function Ladder({ ways, tests, nextMs }: Props) {
  const seen = Map.groupBy(ways, afterMs);
  const steps: readonly Step[] = [...seen]
    .map(([at, all]): Step => {
      const signs = all.map((way) => tests.get(way)?.sign ?? "waiting");
      const sign = signs.find((one) => one !== "told") ?? "told";
      return {
        at,
        word: all.map(wayTitle).join(", "),
        sign: signs.includes("refused") ? "refused" : sign,
      };
    })
    .concat(
      nextMs === undefined ? [] : [{ at: nextMs, word: "Escalate to next person", sign: "moved" }],
    )
    .toSorted((a, b) => a.at - b.at);
  if (steps.length === 0) return null;
  return (
    <ol class="ladder" aria-label="Notification order">
      {steps.map(({ at, word, sign }, i) => {
        const minutes = ((steps[i + 1]?.at ?? at) - at) / 60_000;
        return (
          <li key={`${at} ${word}`} style={{ flexGrow: Math.max(LEAST, minutes) }}>
            <time>{at === 0 ? "immediately" : span(at)}</time>
            <Sign name={sign} />
            <span class={sign === "refused" ? "refused" : sign === "moved" ? "faint" : ""}>
              {visible(word)}
            </span>
          </li>
        );
      })}
    </ol>
  );
}
