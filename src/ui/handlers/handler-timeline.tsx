/** Previews who a handler notifies, and when. */

import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import type { Definition } from "../components/commands.ts";
import { durationMs, formatDuration } from "../components/format.ts";
import { Timeline } from "../person/notification-timeline.tsx";
import { type Escalation, notificationSteps } from "./notification-steps.ts";

const EVERY_MS = 60_000;
const NO_ROTA: Escalation = { order: [], fallbackMs: 0 };

/** Returns the escalation order of each rota. */
async function loadOrders(signal: AbortSignal): Promise<ReadonlyMap<unknown, Escalation>> {
  const [{ rotas }, { people }] = await Promise.all([
    call("GET /oncall", { signal }),
    call("GET /people", { signal }),
  ]);
  const find = (who: string) => people.filter(({ id }) => id === who);
  return new Map(
    rotas.map(({ id, escalation = [], "fallback-after": fallback = "" }) => [
      id,
      { order: escalation.flatMap(find), fallbackMs: durationMs(fallback) },
    ]),
  );
}

export function HandlerTimeline({ definition }: { definition: Definition }) {
  const { data } = usePolled("escalation orders", loadOrders, EVERY_MS);
  const order = definition.kind === "oncall" ? data?.get(definition.options?.["rota"]) : NO_ROTA;
  if (order === undefined) return null;
  const repeatMs = durationMs(definition.repeat ?? "");
  return (
    <div class="covers">
      <b>If an alert fires now and nobody acknowledges it</b>
      <Timeline steps={notificationSteps(definition, order)} />
      {repeatMs > 0 && <p>Notifications repeat every {formatDuration(repeatMs)}.</p>}
    </div>
  );
}
