/** What comes with a shift: the rota's firing critical incidents, and the report of the last shift. */

import { Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { IncidentList, useOpenIncidents } from "./open-incidents.tsx";
import type { Schedule } from "./schedule.ts";

interface Props {
  readonly rota: Schedule;
  /** The ID of the current user's person. */
  readonly self: string | undefined;
  readonly zone: string;
}

/** Without open incidents, only the people who are on call now and next see it. */
export function Handoff({ rota: { id, next, now }, self, zone }: Props) {
  const incidents = useOpenIncidents({ rota: id, zone, handoff: true });
  const isOwn = self !== undefined && (self === now.who || self === next?.who);
  if (incidents === undefined || (incidents.length === 0 && !isOwn)) return null;
  return (
    <section class="handoff open-incidents">
      <p>
        <b>
          {incidents.length === 0 ? "No open" : "Open"} critical incidents of <Name>{id}</Name>
        </b>{" "}
        <a class="link" href={linkTo("morning", { rota: id, past: "shift" })}>
          Report of the last shift
        </a>
      </p>
      <IncidentList incidents={incidents} />
    </section>
  );
}
