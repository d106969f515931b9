/** A row of the alert list, for one alert or a fold of similar alerts. */

import type { ComponentChildren } from "preact";
import { isUntaken } from "../acks/holder.ts";
import { whoLines } from "../acks/who-lines.ts";
import { many, span } from "../components/format.ts";
import { Mark, Sign, Time } from "../components/level-icon.tsx";
import { Strip } from "../components/level-timeline.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { type Alert, type Fold, partOf, shortTopic } from "./alert.ts";
import { useChanges } from "./changes.ts";
import { wordFor } from "./filter/filter.ts";

/** The time range that all level timelines on the page share. */
export interface Hours {
  readonly from: number;
  readonly to: number;
}

/** The state of a row's selection checkbox. */
export interface Pick {
  readonly isPicked: boolean;
  readonly toggle: () => void;
}

interface RowProps {
  readonly fold: Fold;
  readonly hours: Hours;
  readonly marks: string;
  readonly refine: (word: string) => void;
  readonly unfold: (key: string) => void;
  /** Undefined if the row cannot be selected. */
  readonly pick?: Pick | undefined;
  /** Replaces the Notifications column. */
  readonly told?: ComponentChildren;
  /** Rendered at the end of the row. */
  readonly action: ComponentChildren;
  /** Rendered below the row. */
  readonly children?: ComponentChildren;
}

export function AlertRow({ fold, hours, marks, refine, unfold, ...parts }: RowProps) {
  const { pick, told, action, children } = parts;
  const all = useChanges(fold.all);
  const first = all[0] ?? fold.first;
  const began = Math.min(...all.map(({ beganMs }) => beganMs));
  const lasted = Math.min(first.endedMs, hours.to) - began;
  const changes = first.changes.filter(({ isOld }) => isOld !== true).length;
  const owned = first.level === "OK" || all.some(isUntaken) ? "" : "owned";
  return (
    <li class={`event ${first.level.toLowerCase()} ${owned} ${marks}`}>
      <div class="row">
        {pick === undefined ? (
          <Mark level={first.level} />
        ) : (
          <label class="pick">
            <input
              type="checkbox"
              checked={pick.isPicked}
              aria-label={`Select: ${visible(first.title)}`}
              onChange={pick.toggle}
            />
            <Mark level={first.level} />
          </label>
        )}
        <div class="what">
          <a href={linkTo("event", { topic: first.topic, id: first.id })} dir="auto">
            {visible(first.title)}
          </a>
          {all.length === 1 ? (
            <Tags alert={first} refine={refine} />
          ) : (
            <span class="tags">
              <button type="button" class="link" onClick={() => unfold(fold.key)}>
                and {many(all.length - 1, "similar alert")}
              </button>
              {shared(all).map((word) => (
                <Name key={word}>{word}</Name>
              ))}
            </span>
          )}
        </div>
        <Strip runs={all.flatMap(({ runs }) => runs)} {...hours} />
        <span class="since">
          <Time at={began} text={span(lasted)} />
          {all.length === 1 && changes > 1 && <small>{changes} changes</small>}
        </span>
        {told ?? <Who alerts={all} now={hours.to} />}
        {action}
      </div>
      {children}
    </li>
  );
}

/** Each tag is a button that toggles it in the filter. */
function Tags({ alert, refine }: { alert: Alert; refine: (word: string) => void }) {
  const names = ["topic", ...Object.keys(alert.tags ?? {})];
  return (
    <span class="tags">
      {names.map((name) => {
        const word = wordFor(name, partOf(alert, name));
        return (
          <button key={name} type="button" title={`Filter by ${word}`} onClick={() => refine(word)}>
            <Name>{name === "topic" ? shortTopic(alert.topic) : word}</Name>
          </button>
        );
      })}
    </span>
  );
}

/** Returns the topic and the tags that all the alerts have in common. */
function shared(alerts: readonly Alert[]): readonly string[] {
  const [first] = alerts;
  if (first === undefined) return [];
  const same = Object.keys(first.tags ?? {}).filter((key) =>
    alerts.every((alert) => partOf(alert, key) === partOf(first, key)),
  );
  return [shortTopic(first.topic), ...same.map((key) => wordFor(key, partOf(first, key)))];
}

interface WhoProps {
  readonly alerts: readonly Alert[];
  readonly now: number;
}

function Who({ alerts, now }: WhoProps) {
  return (
    <ul class="outcomes">
      {whoLines(alerts, now).map(({ sign, name, word, why }) => (
        <li key={`${sign} ${name}`} class={sign} {...(why === "" ? {} : { title: visible(why) })}>
          {name !== "" && (
            <>
              <Sign name={sign} />
              <Name>{name}</Name>
            </>
          )}
          {word !== "" && <span class="word">{word}</span>}
        </li>
      ))}
    </ul>
  );
}
