/** Lists a person's current and upcoming shifts. */

import { Name, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { nameOf, type Person } from "../oncall/answers.ts";
import { longTime, ownZone } from "../oncall/zone.ts";
import type { OwnTurn } from "./draft.ts";

const SHOWN_MAX = 6;

interface Props {
  readonly turns: readonly OwnTurn[];
  readonly people: readonly Person[];

  readonly now: number;
  readonly mayChange: boolean;
}

export function NextTurns({ turns, people, now, mayChange }: Props) {
  const zone = ownZone();
  return (
    <div class="narrow">
      <h2 class="part">Upcoming shifts</h2>
      {turns.length === 0 && <p class="aside lonely">No shifts in these four weeks.</p>}
      <ul class="lines own-turns">
        {turns.slice(0, SHOWN_MAX).map((turn) => (
          <li key={`${turn.in} ${turn.from}`}>
            <Name>{turn.in}</Name>
            <span class="when">
              {turn.from <= now ? "now" : longTime(zone, turn.from)}, until{" "}
              {longTime(zone, turn.until)}
            </span>
            <span class="pale">
              {turn.instead !== "" && `covering for ${visible(nameOf(people, turn.instead))}`}
              {turn.instead !== "" && turn.follower !== "" && ", "}
              {turn.follower !== "" && `then ${visible(nameOf(people, turn.follower))}`}
            </span>
            {mayChange && (
              <a
                class="link"
                href={linkTo("oncall", {
                  rota: turn.in,
                  from: new Date(Math.max(now, turn.from)).toISOString(),
                })}
              >
                Find cover<span class="unseen"> for {visible(turn.in)}</span>
              </a>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}
