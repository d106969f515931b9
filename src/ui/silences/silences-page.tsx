/** The Silences page: maintenance windows, and active, pending and expired silences. */

import { useEffect, useState } from "preact/hooks";
import { type Alert, alertOf } from "../alerts/alert.ts";
import type { EventList, Silence, SilencePlan } from "../api/answers.ts";
import { get, type Refusal, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { Sure } from "../components/confirm-button.tsx";
import { many, span } from "../components/format.ts";
import { Command, Sign, Time } from "../components/level-icon.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import { setTitle } from "../components/title.ts";
import { matcherWord } from "./draft.ts";
import { Extend } from "./extend.tsx";
import { TypedSilence } from "./manual-silence-form.tsx";
import { MatcherWords } from "./matcher-words.tsx";
import { Plans } from "./recurring-silences.tsx";

const EVERY_MS = 5000;

const PARTS = [
  ["active", "Active"],
  ["pending", "Pending"],
  ["expired", "Expired"],
] as const;

interface Loaded {
  readonly plans: readonly SilencePlan[];
  readonly silences: readonly Silence[];
  readonly open: readonly Alert[];
}

async function load(signal: AbortSignal): Promise<Loaded> {
  const [{ silences }, { events }, { plans }] = await Promise.all([
    get<{ readonly silences: readonly Silence[] }>("/alerts/silences", signal),
    get<EventList>("/alerts/events?min-level=INFO", signal),
    get<{ readonly plans: readonly SilencePlan[] }>("/silences/plans", signal),
  ]);
  return { silences, plans, open: events.map(alertOf) };
}

export function SilencesPage() {
  const polled = usePolled("silences", load, EVERY_MS);
  const { data, at, again } = polled;
  const [isMaking, setMaking] = useState(false);
  const [problem, setProblem] = useState("");
  useEffect(() => {
    setTitle("Silences");
  }, []);
  if (data === undefined) return <Asking what="silences" refusal={polled.refusal} />;
  const { silences, plans, open } = data;
  const end = async (id: string): Promise<void> => {
    try {
      await remove(`/alerts/silences/${id}`);
      setProblem("");
    } catch (error) {
      setProblem(`Could not expire the silence: ${(error as Refusal).message}`);
    }
    again();
  };
  return (
    <section class="now">
      <Stale polled={polled} />
      <div class="heading">
        <h1>Silences</h1>
        {!isMaking && (
          <button type="button" class="primary" onClick={() => setMaking(true)}>
            New silence
          </button>
        )}
      </div>
      {problem !== "" && (
        <p class="fault" role="alert">
          <Sign name="refused" />
          {problem}
        </p>
      )}
      {isMaking && <TypedSilence open={open} close={() => setMaking(false)} again={again} />}
      {silences.length + plans.length === 0 && !isMaking && (
        <>
          <p class="lead">
            No silences. A silence mutes the notifications of matching alerts for a period of time.
            Create one here, from an alert, or with the CLI:
          </p>
          <Command text={'kapacitor silence add -for 2h -comment "new disk" tag:host=db1'} />
        </>
      )}
      <Plans {...{ plans, open, again }} />
      {PARTS.map(([status, title]) => {
        const found = silences.filter((silence) => silence.status === status);
        if (found.length === 0) return null;
        // Sort by the next to expire, and expired silences by the most recent.
        found.sort((a, b) => Date.parse(a.ends) - Date.parse(b.ends));
        if (status === "expired") found.reverse();
        return (
          <section key={status} class={status === "expired" ? "pale" : ""}>
            <h2 class="part">
              {title} <span class="faint">{found.length}</span>
            </h2>
            <ol class="lines silences">
              {found.map((silence) => (
                <SilenceLine
                  key={silence.id}
                  {...{ silence, open, again, now: at }}
                  end={() => end(silence.id)}
                />
              ))}
            </ol>
          </section>
        );
      })}
    </section>
  );
}

/** In `sending` and `sent` the actions are hidden, because the silence is being replaced. */
type Extending = "no" | "asked" | "sending" | "sent";

interface LineProps {
  readonly silence: Silence;
  readonly open: readonly Alert[];
  readonly now: number;
  readonly again: () => void;
  readonly end: () => void;
}

function SilenceLine({ silence, open, now, again, end }: LineProps) {
  const [extending, setExtending] = useState<Extending>("no");
  const { id, status, matchers, author, comment } = silence;
  const [starts, ends] = [Date.parse(silence.starts), Date.parse(silence.ends)];
  const covered = open.filter((alert) => alert.silence === id).length;
  const wait =
    status === "active"
      ? `${span(ends - now)} left`
      : status === "pending"
        ? `in ${span(starts - now)}`
        : `${span(now - ends)} ago`;
  const name = matchers.map(matcherWord).join(" ");
  return (
    <li>
      <div>
        <b>
          <MatcherWords matchers={matchers} />
        </b>
        <p class="aside">
          <Name>{comment === "" ? author : `${comment}, ${author}`}</Name>
          {covered > 0 && ` · ${many(covered, "firing alert")}`}
        </p>
      </div>
      <span>
        <Time at={starts} /> – <Time at={ends} />
        <small>{wait}</small>
      </span>
      {status === "expired" || extending === "sending" || extending === "sent" ? (
        <span />
      ) : (
        <span class="go">
          <button
            type="button"
            class="link"
            aria-expanded={extending === "asked"}
            onClick={() => setExtending(extending === "asked" ? "no" : "asked")}
          >
            Extend<span class="unseen"> {visible(name)}</span>
          </button>
          <Sure
            does="Expire"
            what={name}
            asks={`Notifications will be sent for ${many(covered, "firing alert")}.`}
            isSmall={covered < 2}
            onSure={end}
          />
        </span>
      )}
      {(extending === "asked" || extending === "sending") && (
        <Extend
          silence={silence}
          isSending={extending === "sending"}
          onCancel={() => setExtending("no")}
          onSend={(isSent) => setExtending(isSent ? "sending" : "asked")}
          onDone={() => {
            setExtending("sent");
            again();
          }}
        />
      )}
    </li>
  );
}
