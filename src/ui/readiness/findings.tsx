/** The findings of the Readiness page, each with what it affects and what to do. */

import { useState } from "preact/hooks";
import type { AlertOrigin, ReadinessFinding } from "#api/readiness.ts";
import { StatusIcon, type StatusIconName } from "../components/level-icon.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";

const ORIGINS_SHOWN = 5;

const PLACE_NAMES = {
  routes: "Routes",
  handlers: "Handlers",
  silences: "Silences",
  oncall: "On call",
  rota: "Edit rota",
  person: "Contact methods",
  cluster: "Cluster",
} as const;

interface Props {
  readonly items: readonly ReadinessFinding[];
  readonly icon: StatusIconName;
  readonly hidesOrigins?: boolean;
}

export function Findings({ items, icon, hidesOrigins }: Props) {
  if (items.length === 0) return null;
  return (
    <ul class={icon === "failure" ? "lines findings urgent" : "lines findings"}>
      {items.map(({ advice, origins = [], place, problem }) => (
        <li key={problem}>
          <StatusIcon name={icon} />
          <div>
            {!hidesOrigins && origins.length > 0 && <Origins origins={origins} />}
            <p class="problem">{sentence(problem)}</p>
            <p class="pale">
              {sentence(advice)}{" "}
              {place && (
                <a class="link" href={linkTo(place.page, { id: place.id ?? "" })}>
                  {PLACE_NAMES[place.page]}
                </a>
              )}
            </p>
          </div>
        </li>
      ))}
    </ul>
  );
}

export function Origins({ origins }: { origins: readonly AlertOrigin[] }) {
  const [isOpen, setOpen] = useState(false);
  const shown = isOpen ? origins : origins.slice(0, ORIGINS_SHOWN);
  return (
    <p class="origins">
      {shown.map((one) => (
        <Origin key={`${one.kind} ${one.name}`} origin={one} />
      ))}
      {origins.length > shown.length && (
        <button type="button" class="link" onClick={() => setOpen(true)}>
          {origins.length - shown.length} more
        </button>
      )}
    </p>
  );
}

function Origin({ origin: { kind, name } }: { origin: AlertOrigin }) {
  const href = kind === "rule" ? linkTo("task", { id: name }) : "#check-ins";
  return (
    <span>
      {kind !== "rule" && <span class="pale">{kind} </span>}
      {kind === "source" ? (
        <b>
          <Name>{name}</Name>
        </b>
      ) : (
        <a class="plain" href={href}>
          <Name>{name}</Name>
        </a>
      )}
    </span>
  );
}

/** Capitalizes the first word, unless it is an address. */
function sentence(text: string): string {
  const first = /^[a-z]+(?: |$)/.test(text) ? text.charAt(0).toUpperCase() : text.charAt(0);
  return escapeHidden(`${first}${text.slice(1).replace(/\.$/, "")}.`);
}
