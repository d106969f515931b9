/** Explains the colors and patterns of the calendar. */

import type { Person } from "#api/oncall.ts";
import { Name } from "../components/name.tsx";
import type { Bar } from "./calendar.ts";
import { initialsOf, tintOf } from "./person-colors.ts";
import { nameOf } from "./schedule.ts";

/** A person's initials in their color. It always stands beside the name. */
export function Avatar({ people, id }: { people: readonly Person[]; id: string }) {
  return (
    <i
      class="avatar tinted"
      style={tintOf(people, id)}
      data-initials={initialsOf(nameOf(people, id))}
      aria-hidden="true"
    />
  );
}

/** Screen readers skip the legend, because each bar has a full description. */
export function Legend({ bars, people }: { bars: readonly Bar[]; people: readonly Person[] }) {
  const ids = new Set(bars.map(({ who }) => who));
  const shown = people.filter(({ id }) => ids.has(id)).sort((a, b) => a.name.localeCompare(b.name));
  return (
    <p class="calendar-legend" aria-hidden="true">
      {shown.map(({ id, name }) => (
        <span key={id}>
          <Avatar {...{ people, id }} />
          <span class="cut">
            <Name>{name}</Name>
          </span>
        </span>
      ))}
      <span>
        <i class="sample tinted swapped" /> Swap
      </span>
      <span>
        <i class="sample tinted stand-in" /> Standing in
      </span>
      <span>
        <i class="sample tinted off" /> Time off
      </span>
      <span>
        <i class="sample gap" /> Nobody on call
      </span>
    </p>
  );
}
