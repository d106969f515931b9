/** The answer page of a message about several alerts: one button for all, and each alert with a page of its own. */

import type { AckClaim } from "#alert/acks/ack-url.ts";
import { levelName } from "#alert/level.ts";
import { topicAddress } from "#alert/page-url.ts";
import { ACK_PATH } from "#lib/http/ack-path.ts";
import { ACK_NAME_LENGTH_MAX } from "../limits.ts";
import type { HttpServices } from "../services.ts";
import { type Changed, NOBODY_KNOWN } from "./changes.ts";
import type { GroupAlert } from "./group.ts";
import { button, fact, footer, framed, mark, nameOf, plain, reply, text } from "./html.ts";

export interface BesideGroup {
  readonly claim: AckClaim;
  readonly browser: string;
  readonly changed?: Changed;
  /** Are there pages behind a login? */
  readonly hasPages: boolean;
}

/** More are counted: a phone shows no list of a thousand. */
const SHOWN_MAX = 50;

export function groupPageOf(
  alerts: readonly GroupAlert[],
  beside: BesideGroup,
  { ackLinks }: Pick<HttpServices, "ackLinks">,
): string {
  const { claim } = beside;
  const { tags: _, ...one } = claim;
  if (alerts.length === 0) {
    const said = `<h1>${text(claim.topic)}</h1><p class="big">Nothing is left to do.</p><p>All alerts of this message are over.</p>`;
    return framed(`Over: ${claim.topic}`, reply(said) + footer(toTopic(beside)));
  }
  const title = alerts.length === 1 ? "1 open alert" : `${alerts.length} open alerts`;
  const tags = Object.entries(claim.tags ?? {}).map(
    ([tag, value]) => `<span>${text(`${tag}=${value}`)}</span>`,
  );
  const rows = alerts.slice(0, SHOWN_MAX).map(({ state, ack }) => {
    const url = ackLinks.urlOf({ ...one, id: state.id });
    const message = text(plain(state.message));
    const link =
      url === ""
        ? message
        : `<a href="${url.slice(url.lastIndexOf(ACK_PATH) + ACK_PATH.length)}">${message}</a>`;
    const level = levelName(state.level).toLowerCase();
    const who = ack === undefined ? "" : `${nameOf(ack)} has it`;
    return `<li>${mark(level)}<span class="unseen">${level}</span><p>${link} ${who}</p></li>`;
  });
  const more = alerts.length > SHOWN_MAX ? `<p>and ${alerts.length - SHOWN_MAX} more</p>` : "";
  const head = `<header><h1>${title}</h1><p class="tags">${text(claim.topic)} ${tags.join(" ")}</p></header>`;
  const list = `<section><ol class="rungs several">${rows.join("")}</ol>${more}</section>`;
  return framed(`${title}: ${claim.topic}`, head + list + answer(alerts, beside));
}

function answer(alerts: readonly GroupAlert[], beside: BesideGroup): string {
  const { browser, changed, claim } = beside;
  const free = alerts.filter(({ ack }) => ack === undefined).length;
  const yours = alerts.filter(({ isYours }) => isYours);
  const notes = [
    ...(changed?.problem ? [text(changed.problem)] : []),
    ...(changed?.isPartial ? ["Some members do not know it yet, and may still notify."] : []),
  ].map((note) => `<p class="note" role="alert">${note}</p>`);
  const has =
    yours.length === alerts.length
      ? "You have them all."
      : `You have ${yours.length} of ${alerts.length}.`;
  const parts =
    free > 0
      ? [button("take", free === 1 ? "I have it" : `I have these ${free}`, "primary huge")]
      : [
          yours.length === 0
            ? fact("has", "Others have them.", "Nobody else is called.")
            : fact("has", has, "Nobody else is called."),
        ];
  if (yours.length > 0) parts.push(button("give back", "Give back what you have"));
  const hidden = `<input type="hidden" name="browser" value="${browser}">`;
  const isNameless =
    claim.person === undefined && yours.some(({ ack }) => ack?.who === NOBODY_KNOWN);
  const naming = isNameless
    ? `<form method="post" class="naming">${hidden}<label for="name">Your name, for the others</label>
<input class="field" id="name" name="name" required maxlength="${ACK_NAME_LENGTH_MAX}" autocomplete="given-name">
${button("name", "Save")}</form>`
    : "";
  return footer(
    `${notes.join("")}${naming}<form method="post">${hidden}${parts.join("")}${toTopic(beside)}</form>`,
  );
}

function toTopic({ claim, hasPages }: BesideGroup): string {
  if (!hasPages) return "";
  const address = topicAddress("..", claim.topic);
  return `<p class="foot"><a class="link" href="${text(address)}">Open the alerts</a></p>`;
}
