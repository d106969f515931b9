/** Loads the data of the alert details page. */

import { isOfRota } from "#alert/receiver-name.ts";
import { type Alert, alertOf } from "../alerts/alert.ts";
import { encodePart, get } from "../api/api.ts";
import type {
  Acknowledgement,
  EventList,
  HandlerHealth,
  LevelName,
  Silence,
} from "../api/responses.ts";
import {
  type AlertContext,
  type Evaluation,
  type HandlerSettings,
  mergeEvaluations,
} from "./timeline.ts";

export interface EventData extends Omit<AlertContext, "members" | "values"> {
  readonly alert: Alert;
  readonly details: string;
  /** All firing alerts, for counting how many a new silence would match. */
  readonly others: readonly Alert[];
}

interface State {
  readonly message: string;
  readonly details: string;
  readonly time: string;
  readonly duration: string;
  readonly level: LevelName;
}

/** Removes the steps of `oncall` handlers, which only delegate to the handlers of people. */
function withoutRotas(evaluation: Evaluation): Evaluation {
  const names = evaluation.steps.map(({ handler }) => handler);
  const steps = evaluation.steps.filter(({ handler }) => !isOfRota(handler, names));
  return { ...evaluation, steps };
}

export async function loadEvent(
  topic: string,
  id: string,
  signal: AbortSignal,
): Promise<EventData> {
  const path = `/alerts/topics/${encodePart(topic)}`;
  const [{ state }, list, trace, silences, health, handlers, { acks }] = await Promise.all([
    get<{ readonly state: State }>(`${path}/events/${encodePart(id)}`, signal),
    get<EventList>("/alerts/events?min-level=INFO&recovered=1d", signal),
    get<{ readonly evaluations: readonly Evaluation[] }>(
      `${path}/events/${encodePart(id)}/trace`,
      signal,
    ),
    get<{ readonly silences: readonly Silence[] }>("/alerts/silences", signal),
    get<{ readonly handlers: readonly HandlerHealth[] }>("/alerts/health", signal),
    get<{ readonly handlers: readonly HandlerSettings[] }>(`${path}/handlers`, signal).catch(
      () => undefined,
    ),
    get<{ readonly acks: readonly Acknowledgement[] }>(
      `/alerts/acks?topic=${encodePart(topic)}&event=${encodePart(id)}`,
      signal,
    ),
  ]);
  const others = list.events.filter(({ level }) => level !== "OK").map(alertOf);
  const listed = list.events.find((event) => event.topic === topic && event.id === id);
  const bare = {
    topic,
    id,
    ...state,
    tags: null,
    silence: "",
    changes: [],
    handlers: [],
    acknowledged: null,
    next: [],
  };
  const alert = alertOf(listed ?? bare);
  // Ignore acknowledgements from earlier occurrences of the alert.
  const ack = acks.find(({ since }) => Date.parse(since) >= alert.beganMs);
  return {
    alert,
    ack,
    next: alert.next,
    details: state.details,
    others,
    evaluations: mergeEvaluations(trace.evaluations.toReversed().map(withoutRotas)),
    silences: silences.silences,
    health: health.handlers.filter((one) => one.topic === topic || one.shownIn === topic),
    defined: handlers?.handlers ?? [],
  };
}
