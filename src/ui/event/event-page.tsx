/** The alert details page: acknowledgement, notifications, timeline and metadata. */

import { useEffect, useState } from "preact/hooks";
import { shellWord } from "#lib/formats/shell-word.ts";
import { useHolding } from "../acks/use-holding.tsx";
import { shortTopic } from "../alerts/alert.ts";
import type { Refusal } from "../api/api.ts";
import { type Polled, usePolled } from "../api/polled.ts";
import { Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import type { Place } from "../components/route.ts";
import { WayBack } from "../components/scroll-restore.tsx";
import { setTitle } from "../components/title.ts";
import { Who } from "./ack-panel.tsx";
import { whoHasIt } from "./ack-state.ts";
import { answerOf, receiversOf } from "./delivery-explanation.ts";
import { Happened } from "./escalation-timeline.tsx";
import { type Loaded, loadEvent } from "./load-event.ts";
import { Note } from "./note.tsx";
import { loadPast, type Past } from "./past.ts";
import { stepsToCome } from "./planned.ts";
import { Silencing } from "./silencing.tsx";
import { Stuck } from "./stuck.tsx";
import { Facts, Receivers, State, Title, Why } from "./summary.tsx";
import { toldOf } from "./timeline.ts";

const EVERY_MS = 2000;
/** The 30-day history changes slowly, so it is polled less often. */
const PAST_MS = 30_000;

export function EventPage({ place }: { place: Place }) {
  const topic = place.query.get("topic") ?? "";
  const id = place.query.get("id") ?? "";
  const key = JSON.stringify([topic, id]);
  const polled = usePolled(`event ${key}`, (signal) => loadEvent(topic, id, signal), EVERY_MS);
  const past = usePolled(`past ${key}`, (signal) => loadPast(topic, id, signal), PAST_MS);
  const { data, refusal } = polled;
  useEffect(() => {
    setTitle(data === undefined ? id : visible(data.alert.title));
  }, [data, id]);
  if (data !== undefined) {
    return (
      <>
        <Stale polled={polled} />
        <Story key={key} data={data} past={past.data} polled={polled} />
      </>
    );
  }
  return (
    <p class="none page">{refusal === undefined ? "Loading alert…" : <Gone refusal={refusal} />}</p>
  );
}

function Gone({ refusal }: { refusal: Refusal }) {
  return (
    <>
      {refusal.status === 404
        ? "Alert not found. Its topic was deleted, or the member that raised it is down. "
        : `Could not load the alert: ${refusal.message}. `}
      <a class="link" href="#alerts">
        All alerts
      </a>
    </>
  );
}

interface StoryProps {
  readonly data: Loaded;
  /** Undefined until it has loaded. */
  readonly past: Past | undefined;
  readonly polled: Polled<Loaded>;
}

const NOTHING: ReadonlyMap<string, string> = new Map();

function Story({ data, past, polled }: StoryProps) {
  const { alert, details } = data;
  const [isWhole, setWhole] = useState(false);
  const known = { ...data, members: past?.members ?? NOTHING, values: past?.values ?? NOTHING };
  const now = polled.at;
  const told = toldOf(alert, known, { now, isWhole });
  const holding = useHolding(polled.again);
  const held = whoHasIt(alert, known, { name: holding.name, now });
  const answer = answerOf(alert.topic, known, shellWord);
  return (
    <div class="story">
      <div>
        <WayBack page="alerts">Alerts</WayBack>
        <State {...{ alert, now }} />
        <Title text={visible(alert.title)} />
        <p class="tags">
          <Name>{shortTopic(alert.topic)}</Name>
          {Object.entries(alert.tags ?? {}).map(([key, value]) => (
            <Name key={key}>{`${key}=${value}`}</Name>
          ))}
        </p>
        {held !== undefined && (
          <Who {...{ held, data, now, holding }}>
            <Silencing data={data} again={polled.again} />
          </Who>
        )}
        <Stuck user={holding.name} {...{ alert, again: polled.again }} />
        {(held === undefined || answer.isTrouble) && (
          <Why answer={answer} isSecond={held !== undefined} />
        )}
        <Receivers receivers={receiversOf(known)} {...{ next: alert.next, now }} />
        <Facts {...{ alert, details, past }} />
      </div>
      <Happened
        {...{ alert, told, now, task: past?.task ?? "", showAll: () => setWhole(true) }}
        next={stepsToCome(alert.next, data.defined, now)}
      >
        {alert.acknowledged !== null && <Note add={(text) => holding.note(alert, text)} />}
      </Happened>
    </div>
  );
}
