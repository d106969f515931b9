/** Reports whether the people on call have a contact method that wakes them. */

import { contactOf, methodName } from "#alert/handlers/receiver-name.ts";
import type { ReadinessFinding, ReadinessPerson } from "#api/readiness.ts";
import { bestOf, type Wakes, wakesInTime, wakesOf } from "#domain/waking.ts";
import { formatTime } from "#lib/time.ts";
import { contactMethodId, PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import { contactMethodOf, type PersonDefinition } from "#oncall/person.ts";
import type { ReadinessDeps } from "./ports.ts";
import { ringingAdvice } from "./waking-paths.ts";

export interface PeopleReport {
  readonly people: readonly ReadinessPerson[];
  readonly findings: readonly ReadinessFinding[];
  readonly information: readonly ReadinessFinding[];
}

const wakesByDesign = (method: PersonDefinition["ways"][number]): Wakes =>
  wakesInTime({ ...method, afterMs: contactMethodOf(method).afterMs });

export async function reportPeople({
  delivery,
  handlerStates,
  oncall,
}: ReadinessDeps): Promise<PeopleReport> {
  const needed = oncall.pagedForCritical();
  const paged = oncall.people().filter(({ id }) => needed.has(id));
  const { states } = paged.length === 0 ? { states: [] } : await handlerStates.read();
  const sent = new Map<string, number>();
  const failures = new Map<string, string>();
  for (const { id, reason, sentMs, source } of states) {
    const contact = source === "configuration" ? undefined : contactOf(id);
    const key = `${contact?.who} ${contact?.way}`;
    if (contact === undefined) continue;
    sent.set(key, Math.max(sentMs, sent.get(key) ?? 0));
    if (reason !== "") failures.set(key, reason);
  }
  // These also have the requests that hang, and the handlers of shift reminders.
  const direct = new Map<string, string>();
  for (const { id, reason, topic } of delivery.stuckHandlers()) {
    const contact = contactOf(id);
    if (topic === PEOPLE_TOPIC) direct.set(id, reason);
    else if (contact !== undefined) failures.set(`${contact.who} ${contact.way}`, reason);
  }
  const people = paged.map(({ id, name, ways }): ReadinessPerson => {
    const methods = ways.map((method, i) => {
      const sentMs = sent.get(`${id} ${i}`) ?? 0;
      const error =
        oncall.whyUnusable(method) ??
        failures.get(`${id} ${i}`) ??
        direct.get(contactMethodId(id, i));
      return {
        name: methodName(method),
        after: method.after ?? "0s",
        wakes: error === undefined ? wakesByDesign(method) : "no",
        ...(error !== undefined && { error }),
        ...(sentMs > 0 && { "last-page": formatTime(Math.round(sentMs), 0) }),
      };
    });
    return { id, name, methods, wakes: bestOf(methods.map(({ wakes }) => wakes)) };
  });
  // The coverage checks report the people who get no critical alert at all.
  const isNotified = ({ ways }: PersonDefinition): boolean =>
    ways.some((one) => one.levels?.includes("CRITICAL") !== false && oncall.isConfigured(one));
  // A method that fails has a finding of its own.
  const mayRing = ({ ways }: PersonDefinition): boolean =>
    ways.some((one) => oncall.isConfigured(one) && wakesByDesign(one) !== "no");
  const findings = paged.flatMap((person): ReadinessFinding[] => {
    if (mayRing(person) || !isNotified(person)) return [];
    const late = person.ways.find((one) => wakesOf(one) === "yes" && oncall.isConfigured(one));
    const problem = `${person.name} is in a rota, but has no contact method that rings for a critical alert within five minutes`;
    const advice = late
      ? `use their ${methodName(late)} for critical alerts, and after at most 5m`
      : ringingAdvice([person], oncall);
    return [
      {
        area: "people",
        problem,
        advice,
        person: person.id,
        place: { page: "person", id: person.id },
      },
    ];
  });
  const information = people
    .filter(({ wakes }) => wakes === "unknown")
    .map(({ id, methods, name }): ReadinessFinding => {
      const names = methods.flatMap((one) => (one.wakes === "unknown" ? one.name : []));
      const problem = `the server cannot tell whether ${names.join(" or ")} wakes ${name}`;
      return {
        area: "people",
        problem,
        advice: "send them a test notification",
        person: id,
        place: { page: "person", id },
      };
    });
  return { people, findings, information };
}
