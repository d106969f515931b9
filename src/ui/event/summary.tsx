/** The summary sections of the alert details page. */

import { Fragment } from "preact";
import { useState } from "preact/hooks";
import { receiverName } from "#alert/receiver-name.ts";
import { shellWord } from "#lib/formats/shell-word.ts";
import { dueIn } from "../acks/holder.ts";
import { shortTopic } from "../alerts/alert.ts";
import type { Planned } from "../api/answers.ts";
import { many, span } from "../components/format.ts";
import { Command, Mark, Sign, Time } from "../components/level-icon.tsx";
import { Strip } from "../components/level-timeline.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import type { Answer, Receiver } from "./delivery-explanation.ts";
import type { Loaded } from "./load-event.ts";
import { DAYS, type Past } from "./past.ts";

/** Longer messages are collapsed, so that the actions stay visible. */
const TITLE_MAX = 160;

type Alert = Loaded["alert"];

export function State({ alert, now }: { alert: Alert; now: number }) {
  const { level, beganMs, endedMs } = alert;
  return (
    <p class="state">
      <Mark level={level} isNamed />
      {level === "OK" ? (
        <span>
          Resolved at <Time at={endedMs} />, after {span(endedMs - beganMs)}
        </span>
      ) : (
        <span>
          {level.charAt(0) + level.slice(1).toLowerCase()} for {span(now - beganMs)}, since{" "}
          <Time at={beganMs} />
        </span>
      )}
    </p>
  );
}

export function Title({ text }: { text: string }) {
  const [isOpen, setOpen] = useState(false);
  if (text.length <= TITLE_MAX) return <h1 dir="auto">{text}</h1>;
  return (
    <>
      <h1 class={`long ${isOpen ? "all" : ""}`} dir="auto">
        {text}
      </h1>
      {!isOpen && (
        <button type="button" class="link" onClick={() => setOpen(true)}>
          Show full message
        </button>
      )}
    </>
  );
}

/**
 * Explains the outcome of the notifications. `isSecond` is set below the Acknowledgement section.
 */
export function Why({ answer, isSecond }: { answer: Answer; isSecond: boolean }) {
  return (
    <section class={`answer ${isSecond ? "second" : ""}`} aria-labelledby="why-title">
      <h2 id="why-title">{answer.question}</h2>
      <p>
        <strong>
          {visible(answer.answer)} {answer.quote !== "" && <q>{visible(answer.quote)}</q>}
        </strong>
        {visible(answer.more)}
      </p>
      {answer.command !== "" && <Command text={answer.command} />}
      {answer.mend !== undefined && (
        <a class="primary" href={answer.mend.link}>
          {visible(answer.mend.does)}
        </a>
      )}
    </section>
  );
}

interface ReceiversProps {
  readonly receivers: readonly Receiver[];
  readonly next: readonly Planned[];
  readonly now: number;
}

/** Lists the outcome for each handler, followed by the pending escalations. */
export function Receivers({ receivers, next, now }: ReceiversProps) {
  if (receivers.length + next.length === 0) return null;
  return (
    <ul class="receivers" aria-label="Recipients">
      {receivers.map(({ handler, sign, word, more }) => (
        <li key={handler}>
          <Sign name={sign} />
          <b>
            <Name>{receiverName(handler)}</Name>
          </b>
          <span class={sign}>{word}</span>
          {more !== "" && <p>{visible(more)}</p>}
        </li>
      ))}
      {next.map((one) => (
        <li key={`next ${one.handler}`} class="next">
          <Sign name="waiting" />
          <b>
            <Name>{receiverName(one.handler)}</Name>
          </b>
          <span>{dueIn(one, now)}</span>
        </li>
      ))}
    </ul>
  );
}

interface FactsProps {
  readonly alert: Alert;
  readonly details: string;
  readonly past: Past | undefined;
}

export function Facts({ alert, details, past }: FactsProps) {
  const { id, topic, message, level } = alert;
  return (
    <dl class="facts">
      <dt>Alert ID</dt>
      <dd>
        <Name>{id}</Name>
      </dd>
      {topic !== shortTopic(topic) && (
        <>
          <dt>Topic</dt>
          <dd>
            <Name>{topic}</Name>
          </dd>
        </>
      )}
      {details !== "" && details !== message && (
        <>
          <dt>Details</dt>
          <dd>
            <details>
              <summary>Payload</summary>
              <pre class="details">{visible(details)}</pre>
            </details>
          </dd>
        </>
      )}
      {past?.links.map(({ name, url }) => (
        <Fragment key={name}>
          <dt>
            <Name>{name}</Name>
          </dt>
          <dd>
            <a class="link" href={url} rel="noreferrer">
              {visible(url)}
            </a>
          </dd>
        </Fragment>
      ))}
      {past !== undefined && past.task !== "" && (
        <>
          <dt>Task</dt>
          <dd>
            <a class="link" href={linkTo("task", { id: past.task })}>
              <Name>{past.task}</Name>
            </a>{" "}
            <a class="link" href={linkTo("editor", { id: past.task })}>
              Edit rule
            </a>
          </dd>
        </>
      )}
      {past !== undefined && past.runs.length > 0 && (
        <>
          <dt>Last {DAYS} days</dt>
          <dd>
            {past.count === 0 ? "Fired before this period" : many(past.count, "time")}
            <Strip {...past} />
          </dd>
        </>
      )}
      <dt>CLI</dt>
      <dd>
        {(level === "OK" ? ["trace"] : ["ack", "trace"]).map((verb) => (
          <code key={verb}>
            kapacitor alert {verb} {shellWord(topic)} {shellWord(id)}
          </code>
        ))}
      </dd>
    </dl>
  );
}
