/** What comes with a shift: the rota's firing critical incidents, and the report of the last shift. */

import { Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { IncidentList, useOpenIncidents } from "./open-incidents.tsx";

export function Handoff({ rota, zone }: { rota: string; zone: string }) {
  const incidents = useOpenIncidents({ rota, zone, handoff: true }) ?? [];
  if (incidents.length === 0) return null;
  return (
    <section class="handoff open-incidents">
      <p>
        <b>
          Open critical incidents of <Name>{rota}</Name>
        </b>{" "}
        <LastShiftLink rota={rota} />
      </p>
      <IncidentList incidents={incidents} />
    </section>
  );
}

export function LastShiftLink({ rota }: { rota: string }) {
  return (
    <a class="link" href={linkTo("morning", { rota, past: "shift" })}>
      Report of the last shift
    </a>
  );
}
