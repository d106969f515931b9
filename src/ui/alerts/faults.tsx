/** Warnings above the alert list about failing or missing handlers. */

import { receiverName } from "#alert/receiver-name.ts";
import { listed } from "../acks/holder.ts";
import type { Health } from "../api/answers.ts";
import { many } from "../components/format.ts";
import { Sign } from "../components/level-icon.tsx";
import { brief, Name, short, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { SWITCHED_OFF } from "../event/timeline.ts";
import { mendLink } from "../handlers/edit-link.ts";
import {
  type Alert,
  FAULTS_SHOWN,
  type Fault,
  faultsOf,
  isHeard,
  shortTopic,
  unheard,
} from "./alert.ts";

export function Faults({ health, open }: { health: readonly Health[]; open: readonly Alert[] }) {
  const bad = faultsOf(health);
  const { alone, early } = unheard(open, health);
  return (
    <>
      {bad.slice(0, FAULTS_SHOWN).map((one) => {
        const missed = open.filter((alert) => alert.level === "CRITICAL" && isMissed(alert, one));
        const [first] = missed.length > 0 ? missed : open.filter((alert) => isRefused(alert, one));
        return (
          <p class="fault" key={`${one.handler} ${one.health}`}>
            <Sign name="refused" />
            <span>
              <strong>
                <Name>{short(receiverName(one.handler))}</Name>
                {one.health === "broken" ? " is misconfigured" : " is failing"}
                {` for ${topicsIn(one)}.`}
              </strong>{" "}
              {one.reason === SWITCHED_OFF ? (
                "Its service is disabled. "
              ) : (
                <>
                  Error: <q>{brief(one.reason)}</q>.{" "}
                </>
              )}
              {missed.length > 0 &&
                `Nobody was notified of ${many(missed.length, "critical alert")}. `}
              {first !== undefined && (
                <a class="link" href={linkTo("event", { topic: first.topic, id: first.id })}>
                  View timeline
                </a>
              )}
            </span>
          </p>
        );
      })}
      {bad.length > FAULTS_SHOWN && (
        <p class="fault">
          <Sign name="refused" />
          <strong>
            {many(bad.length - FAULTS_SHOWN, "more handler")} cannot send notifications.
          </strong>
        </p>
      )}
      {alone[0] !== undefined && (
        <p class="fault">
          <Sign name="refused" />
          <span>
            <strong>
              {alone.length === 1 ? "A critical alert has" : `${alone.length} critical alerts have`}{" "}
              no handler.
            </strong>{" "}
            Nobody was notified.{" "}
            <a class="link" href={mendLink(alone[0].topic)}>
              Add handler
            </a>
          </span>
        </p>
      )}
      {early[0] !== undefined && (
        <p class="fault">
          <Sign name="refused" />
          <span>
            <strong>Nobody was notified of {many(early.length, "critical alert")}</strong> that
            fired before {early.length === 1 ? "its" : "their"} handler was added. The handler will
            send the next level change.{" "}
            <a class="link" href={linkTo("event", { topic: early[0].topic, id: early[0].id })}>
              View timeline
            </a>
          </span>
        </p>
      )}
    </>
  );
}

/** Further topics are summarized as "N other topics". */
const TOPICS_MAX = 5;

function topicsIn({ topics }: Fault): string {
  const names = topics.slice(0, TOPICS_MAX).map((topic) => visible(short(shortTopic(topic))));
  const more = topics.length - names.length;
  return listed(more > 0 ? [...names, many(more, "other topic")] : names);
}

function isRefused(alert: Alert, { topics, handler }: Fault): boolean {
  const isBad = (outcome: string): boolean => outcome === "failed" || outcome === "failing";
  return (
    topics.includes(alert.topic) &&
    alert.handlers.some((one) => one.handler === handler && isBad(one.outcome))
  );
}

function isMissed(alert: Alert, { topics, handler }: Fault): boolean {
  return (
    topics.includes(alert.topic) &&
    !isHeard(alert) &&
    alert.handlers.some((one) => one.handler === handler && one.outcome !== "unwanted")
  );
}
