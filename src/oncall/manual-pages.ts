/**
 * Pages a person by hand. A page is a critical alert that is reassigned to the person, so it reaches
 * them, is acknowledged and is resolved like any other alert.
 */

import type { AckDraft } from "#alert/acks/ack-service.ts";
import { eventOf } from "#alert/event.ts";
import { CRITICAL } from "#alert/level.ts";
import { ACK_TEXT_MAX } from "#alert/limits.ts";
import { PAGES_TOPIC } from "#alert/topic-table.ts";
import type { PageBody } from "#api/oncall.ts";
import { invalid, notFound, RequestError } from "#lib/request-error.ts";
import { escapeHtml } from "#template/html/escapes.ts";
import type { OncallDeps } from "./feature.ts";

export async function pagePerson(
  { person, message: text }: PageBody,
  by: Pick<AckDraft, "who" | "isVerified">,
  { acks, clock, oncall, openAlerts, paging, random }: Omit<OncallDeps, "routes">,
): Promise<{ readonly topic: string; readonly event: string }> {
  if (!oncall.people().some(({ id }) => id === person))
    throw notFound(`there is no person ${person}`);
  if (text.trim() === "" || text.length > ACK_TEXT_MAX) {
    throw invalid(`invalid page: the message must have 1 to ${ACK_TEXT_MAX} characters`);
  }
  const topic = PAGES_TOPIC;
  const message = `${by.who} is paging ${person}: ${text.trim()}`;
  const state = {
    id: `${person}-${Buffer.from(random.bytes(4)).toString("hex")}`,
    level: CRITICAL,
    time: clock.now(),
    duration: 0,
    message,
    details: `<p>${escapeHtml(message)}</p>`,
    name: "page",
    tags: { person },
  };
  await paging.raise(eventOf(topic, state));
  const edit = await acks.reassign({ topic, id: state.id }, person, { ...by, comment: "" });
  if (edit.kind === "done") return { topic, event: state.id };
  await openAlerts.end([{ topic, state }], `The page was not sent: ${edit.error}`);
  throw new RequestError(
    edit.reason === "invalid" ? "invalid" : "unavailable",
    `cannot page ${person}: ${edit.error}`,
  );
}
