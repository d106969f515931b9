/** The address at which calendar programs follow the turns of a rota. */

import { get, part, post, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { Command } from "../components/level-icon.tsx";

const EVERY_MS = 30_000;

interface Calendar {
  readonly path: string | null;
  readonly url?: string;
}

export function Subscription({ rota }: { rota: string }) {
  const path = `/rotas/${part(rota)}/calendar`;
  const { data, again } = usePolled(path, (signal) => get<Calendar>(path, signal), EVERY_MS);
  const { problem, attempt } = useAttempts(again);
  if (data === undefined) return null;
  const renew = (): void => void attempt("There is no other address", () => post(path, {}));
  return (
    <>
      <h2 class="part">In a calendar</h2>
      <Problem text={problem} />
      {data.path === null ? (
        <p class="go lonely">
          <span class="pale">Calendar programs can follow these turns.</span>
          <button type="button" class="act" onClick={renew}>
            Make an address
          </button>
        </p>
      ) : (
        <>
          <Command text={data.url ?? addressOf(data.path)} />
          <p class="go lonely">
            <span class="pale">
              Whoever has this address sees names and times, without a login.
            </span>
            <Sure
              does="Replace"
              what="the address"
              asks="Calendars that follow the old address lose the turns."
              onSure={renew}
            />
            <Sure
              does="End"
              what="the address"
              asks="Calendars that follow it lose the turns."
              onSure={() => attempt("The address stays", () => remove(path))}
            />
          </p>
        </>
      )}
    </>
  );
}

/** The full address of a path on this server, made from the page's own: a proxy may serve all below a path. */
function addressOf(path: string): string {
  return new URL(path.replace(/^\//, ""), document.baseURI.replace(/#.*$/s, "")).href;
}
