/** Lists the handlers that use a rota, with their escalation settings. */

import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import type { Definition } from "../components/commands.ts";
import { escapeHidden, Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { formatEscalation } from "../handlers/draft.ts";

const EVERY_MS = 10_000;

const load = async (signal: AbortSignal): Promise<readonly Definition[]> =>
  (await call("GET /alerts/handlers", { signal })).handlers;

/** Returns all handlers of kind `oncall`. */
export function useOnCallHandlers(): readonly Definition[] | undefined {
  const { data } = usePolled("callers", load, EVERY_MS);
  return data?.filter(({ kind }) => kind === "oncall");
}

export const optionOf = ({ options }: Definition, name: string): string => {
  const value = options?.[name];
  return typeof value === "string" ? value : "";
};

export function ReferringHandlers({ rota, canEdit }: { rota: string; canEdit: boolean }) {
  const all = useOnCallHandlers();
  if (all === undefined) return null;
  const own = all.filter((one) => optionOf(one, "rota") === rota);
  return (
    <>
      <h2 class="part">Handlers</h2>
      {own.length === 0 && (
        <p class="aside lonely">
          No handler uses this rota yet. Create a handler of kind <code>oncall</code> to notify the
          person on call.{" "}
          {canEdit && (
            <a class="link" href={`#handlers?topic=&rota=${encodeURIComponent(rota)}`}>
              New handler
            </a>
          )}
        </p>
      )}
      <ul class="lines referring-handlers">
        {own.map((one) => (
          <li key={`${one.topic} ${one.id}`}>
            <b>
              <Name>{one.topic}</Name>
            </b>
            <span>{escapeHidden(formatHandler(one))}</span>
            {canEdit && (
              <a class="link" href={linkTo("handlers", { topic: one.topic, id: one.id })}>
                Edit<span class="unseen"> {escapeHidden(one.id)}</span>
              </a>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}

function formatHandler(one: Definition): string {
  const [next, otherwise] = [optionOf(one, "next"), optionOf(one, "otherwise")];
  const timeout = optionOf(one, "ack-timeout");
  const steps = formatEscalation(one);
  return [
    `Notifies the person on call ${steps === "" ? "immediately" : steps}`,
    next === "" ? "no escalation" : `escalates to the next person every ${next}`,
    ...(otherwise === "" ? [] : [`falls back to ${otherwise}`]),
    ...(timeout === "" ? [] : [`acknowledgements expire after ${timeout}`]),
  ].join("; ");
}
