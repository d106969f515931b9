/** The Receivers page: each receiver once, with its health and its last notification. */

import { useEffect } from "preact/hooks";
import type { ReceiverStatus } from "#api/receivers.ts";
import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useCanEdit } from "../api/user.ts";
import { pluralize } from "../components/format.ts";
import { Loading, StaleWarning } from "../components/loading.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { linkTo, type Route } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { editLink } from "../handlers/edit-link.ts";
import { TeamFilter, teamIn } from "../teams/team-filter.tsx";
import { Health, LastSent, Reason, Unreachable } from "./status.tsx";
import { useTest } from "./use-test.tsx";

const EVERY_MS = 5000;
const USERS_SHOWN = 3;

export function ReceiversPage({ route }: { route: Route }) {
  const load = (signal: AbortSignal) => call("GET /alerts/receivers", { signal });
  const polled = usePolled("receivers", load, EVERY_MS);
  const { data } = polled;
  const team = teamIn(route);
  useEffect(() => {
    setTitle("Receivers");
  }, []);
  if (data === undefined) return <Loading what="receivers" loadError={polled.loadError} />;
  const receivers = data.receivers.filter((one) => team === "" || one.team === team);
  return (
    <section class="now">
      <StaleWarning polled={polled} />
      <div class="heading">
        <h1>Receivers</h1>
        <TeamFilter route={route} />
        {receivers.length > 0 && <p class="aside">{pluralize(receivers.length, "receiver")}</p>}
        <span class="go">
          <a class={receivers.length === 0 ? "primary" : "act"} href={linkTo("routes", { team })}>
            Add a receiver
          </a>
        </span>
      </div>
      <Unreachable unreachable={data.unreachable} />
      {receivers.length === 0 && (
        <p class="lead">
          No receivers yet, so alerts appear only in the web UI. A receiver is where a route sends
          alerts, such as a rota or a Slack channel.
        </p>
      )}
      <ReceiverRows receivers={receivers} />
    </section>
  );
}

export function ReceiverRows({ receivers }: { receivers: readonly ReceiverStatus[] }) {
  return (
    <ol class="lines receiver-list">
      {receivers.map((one) => (
        <ReceiverRow key={JSON.stringify([one.name, one.test])} receiver={one} />
      ))}
    </ol>
  );
}

function ReceiverRow({ receiver }: { receiver: ReceiverStatus }) {
  const { name, team = "", integrations, health, reason } = receiver;
  const own = team === "" ? name : name.slice(team.length + 1);
  const [result, test] = useTest(receiver.test ?? { team, name: own });
  const canEdit = useCanEdit(team);
  const parts = integrations.filter((one) => one !== name).join(", ");
  const of = <span class="unseen"> {escapeHidden(name)}</span>;
  return (
    <li>
      <Health health={health} />
      <div>
        <b>
          <Name>{name}</Name>
        </b>{" "}
        <Name class="aside">{integrations.length === 0 ? "Discards its alerts" : parts}</Name>
        <Origin receiver={receiver} />
        <Reason reason={reason} />
        {result}
      </div>
      <LastSent status={receiver} />
      <span class="go">
        {canEdit && (
          <a class="link" href={definitionOf(receiver)}>
            Edit{of}
          </a>
        )}
        {canEdit && (
          <button type="button" class="act" disabled={integrations.length === 0} onClick={test}>
            Send test<span class="unseen"> to {escapeHidden(name)}</span>
          </button>
        )}
      </span>
    </li>
  );
}

/** Says where a receiver comes from, unless it is one of the routes. */
function Origin({ receiver: { source, "used-by": users } }: { receiver: ReceiverStatus }) {
  if (source === "route") return null;
  if (source === "configuration") return <small>Global in the server’s configuration</small>;
  const more = users.length - USERS_SHOWN;
  return (
    <small>
      {source === "script" ? "In the script of " : "Gets the alerts of "}
      <Name>{users.slice(0, USERS_SHOWN).join(", ")}</Name>
      {more > 0 && ` and ${more.toLocaleString("en")} more`}
    </small>
  );
}

function definitionOf({ source, team = "", test }: ReceiverStatus): string {
  if (source === "configuration") return linkTo("config");
  return test === undefined ? linkTo("routes", { team }) : editLink(test.topic, test.handler);
}
