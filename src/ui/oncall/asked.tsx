/** Shows the swap requests that the current user can accept or decline. */

import { part, remove } from "../api/api.ts";
import { Sign } from "../components/level-icon.tsx";
import { Name } from "../components/name.tsx";
import { nameOf, type Person, personCalled, type Rota, type Swap } from "./answers.ts";
import type { Calendar } from "./calendar.ts";
import type { Self } from "./self.tsx";
import { accept, alertsOf, takeAlerts } from "./swapping.ts";
import { longTime } from "./zone.ts";

interface Props {
  readonly rotas: readonly Rota[];
  readonly people: readonly Person[];
  readonly self: Self;
  readonly calendar: Calendar;
  readonly attempt: (without: string, work: () => Promise<unknown>) => Promise<void>;
}

export function Asked({ rotas, people, self, calendar, attempt }: Props) {
  const me = self.person;
  if (me === undefined) return null;
  const asked = rotas.flatMap(({ swaps, now }) =>
    swaps.filter((swap) => swap.asked && swap.who === me.id).map((swap) => ({ swap, now })),
  );
  const take = async ({ id, rota }: Swap, holder: string): Promise<void> => {
    const known = people.find((one) => one.id === holder);
    // The new person also takes over the alerts that the previous one acknowledged.
    const alerts = known === undefined ? [] : await alertsOf(known, rota);
    await accept(id);
    await takeAlerts(alerts, self.name);
  };
  return (
    <>
      {asked.map(({ swap, now }) => (
        <div key={swap.id} class="fault asked" role="status">
          <Sign name="waiting" />
          <span>
            <strong>
              <Name>
                {nameOf(people, personCalled(people, swap.by)?.id ?? (swap.by || "Someone"))}
              </Name>{" "}
              asks you to cover <Name>{swap.rota}</Name>
            </strong>{" "}
            until {longTime(calendar.zone, Date.parse(swap.until))}.
          </span>
          <span class="go">
            <button
              type="button"
              class="primary"
              onClick={() => attempt("Could not accept the swap", () => take(swap, now.who))}
            >
              Accept
            </button>
            <button
              type="button"
              class="link"
              onClick={() =>
                attempt("Could not decline the swap", () =>
                  remove(`/oncall/swaps/${part(swap.id)}`),
                )
              }
            >
              Decline
            </button>
          </span>
        </div>
      ))}
    </>
  );
}
