/** The answer page of an alert, as HTML: one request, no frame, the button under the thumb. */

import type { AckClaim } from "#alert/acks/ack-url.ts";
import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import type { HandlerEnd } from "#alert/history/timeline.ts";
import { levelName } from "#alert/level.ts";
import { alertAddress } from "#alert/page-url.ts";
import { receiverName, receiverNames } from "#alert/receiver-name.ts";
import type { Time } from "#lib/time.ts";
import { ACK_NAME_LENGTH_MAX, ACK_SILENCE_MS } from "../limits.ts";
import type { OpenAlert, Situation } from "./ack-view.ts";
import { type Changed, NOBODY_KNOWN, seenText } from "./changes.ts";
import {
  at,
  button,
  fact,
  footer,
  framed,
  lengthText,
  mark,
  nameOf,
  plain,
  reply,
  type SignName,
  signOf,
  text,
} from "./html.ts";

/** The data of the page apart from the state of the alert. */
export interface Beside {
  readonly claim: AckClaim;
  readonly now: Time;
  /** See `Visitor`. */
  readonly browser: string;
  /** The result of the button that was pressed; absent when none was. */
  readonly changed?: Changed;
  /** Are there pages behind a login? */
  readonly hasPages: boolean;
}

export function pageOf(situation: Situation, beside: Beside | undefined): string {
  const [title, main] = contentOf(situation, beside);
  return framed(title, main);
}

function contentOf(
  situation: Situation,
  beside: Beside | undefined,
): readonly [title: string, main: string] {
  if (beside === undefined || situation.kind === "nothing") return nothing(beside);
  if (situation.kind === "earlier") return earlier(situation, beside);
  if (situation.kind === "over") return over(situation, beside);
  return open(situation, beside);
}

function nothing(beside: Beside | undefined): readonly [string, string] {
  const title = "This link opens nothing";
  const said = reply(
    `<h1>${title}</h1><p class="big">Nothing was taken.</p>
<p>The link is incomplete, or its time is over. The newest message has the right one.</p>`,
  );
  return [title, said + footer(toAlerts(beside?.hasPages ?? false))];
}

function earlier(
  { over: end, isOpen }: Situation & { kind: "earlier" },
  { hasPages }: Beside,
): readonly [string, string] {
  const title = "This link is of an earlier alert";
  const ended = end === undefined ? "is over" : `was over ${at(end, "on")}`;
  const since = isOpen
    ? "The same alert has come again since, and nothing was taken just now."
    : "The same alert has come again since, and is over, too.";
  const said = reply(
    `<h1>${title}</h1><p class="big">A newer message has the right one.</p><p>That alert ${ended}. ${since}</p>`,
  );
  return [title, said + footer(toAlerts(hasPages))];
}

const toAlerts = (hasPages: boolean): string =>
  hasPages
    ? `<a class="primary huge" href="../#alerts">Open the alerts</a><p class="foot">The alerts need a login.</p>`
    : "";

function over(
  { state, since, over: end }: Situation & { kind: "over" },
  beside: Beside,
): readonly [string, string] {
  const message = plain(state.message);
  const lasted = lengthText(end.ms - since.ms);
  const said = reply(
    `<p class="state">${mark("ok")}<span>Recovered ${at(end, "at")}, after ${lasted}</span></p><h1>${text(message)}</h1>
<p class="big">Nothing is left to do.</p><p>Nobody else is notified.</p>`,
  );
  return [`Over: ${message}`, said + footer(`<p class="foot">${toAlert(beside)}</p>`)];
}

function open(alert: OpenAlert, beside: Beside): readonly [string, string] {
  const { state, levelSince } = alert;
  const { claim, now } = beside;
  const level = levelName(state.level);
  const word = level.charAt(0) + level.slice(1).toLowerCase();
  const message = plain(state.message);
  const tags = Object.entries(state.tags ?? {}).map(
    ([name, value]) => `<span>${text(`${name}=${value}`)}</span>`,
  );
  const head = `<header><p class="state">${mark(level.toLowerCase())}<span>${word} for ${lengthText(now.ms - levelSince.ms)}, since ${at(levelSince)}</span></p>
<h1>${text(message)}</h1><p class="tags">${text(claim.topic)} ${tags.join(" ")}</p></header>`;
  const middle = alert.worse === undefined ? notified(alert, now) : worse(alert, alert.worse, now);
  return [`${word}: ${message}`, head + middle + answer(alert, beside) + waiting(alert)];
}

function notified({ notified: ends, next, ack: taken }: OpenAlert, now: Time): string {
  const past = ends.flatMap((end) => {
    const [sign, more] = SAID[end.outcome] ?? [];
    return sign === undefined ? [] : [rung(end, sign, more ?? "")];
  });
  const asked = taken?.asked;
  const coming = taken === undefined ? next : [];
  const all = [
    ...past,
    ...(asked === undefined ? [] : [rung(asked, "waiting", "is notified")]),
    ...coming.map((step) => rung(step, "waiting", `in ${lengthText(step.at.ms - now.ms)}`)),
  ];
  if (all.length === 0) return "";
  return `<section aria-labelledby="notified"><h2 id="notified">Who was notified</h2><ol class="rungs">${all.join("")}</ol></section>`;
}

const SAID: Partial<Record<HandlerEnd["outcome"], readonly [sign: SignName, more: string]>> = {
  told: ["told", ""],
  waiting: ["waiting", "is being notified"],
  elsewhere: ["waiting", "is being notified"],
  failed: ["refused", "was not reached"],
  silenced: ["held", "silenced"],
};

/** People are called by their names, and not as their handlers. */
const nameFor = (handler: string): string => text(receiverName(handler));

function rung(
  { handler, at: when }: { readonly handler: string; readonly at: Time },
  sign: SignName,
  more: string,
): string {
  return `<li>${at(when)}${signOf(sign)}<p><b>${nameFor(handler)}</b> ${more}</p></li>`;
}

function worse({ state, levelSince, next }: OpenAlert, last: Acknowledgement, now: Time): string {
  const [step] = next;
  const then =
    step === undefined
      ? ""
      : ` ${nameFor(step.handler)} is notified in ${lengthText(step.at.ms - now.ms)}.`;
  const [before, after] = [last.level, state.level].map((level) => levelName(level).toLowerCase());
  return reply(
    `<p class="big">${signOf("waiting")}Nobody has it any more.</p><p>${nameOf(last)} took it ${at(last.at, "at")} as ${before}.
The alert became ${after} ${at(levelSince, "at")}, and that ends what was taken.${then}</p>`,
    "reply",
  );
}

/** The button, or the fact that has taken its place; then what else can be done. */
function answer(alert: OpenAlert, beside: Beside): string {
  const { ack: taken, isYours } = alert;
  const { changed, claim } = beside;
  const notes = [
    ...(changed?.problem ? [text(changed.problem)] : []),
    ...(changed?.isPartial ? ["Some members do not know it yet, and may still notify."] : []),
  ].map((note) => `<p class="note" role="alert">${note}</p>`);
  const link = toAlert(beside);
  const whose = claim.person === undefined ? "" : `is ${text(claim.person)}’s and `;
  const parts: string[] = [];
  if (taken === undefined) {
    parts.push(button("take", "I have it", "primary huge"), others(alert, beside.now));
    parts.push(`<p class="foot">This link ${whose}ends with the alert.</p>`);
  } else if (taken.asked !== undefined && isYours) {
    const asked = nameFor(taken.asked.handler);
    parts.push(fact("waiting", `${asked} is notified.`, "You have it until somebody takes it."));
    parts.push(button("take", "Keep it"), `<p class="foot">${link}</p>`);
  } else if (isYours) {
    parts.push(
      fact("has", `You have it since ${at(taken.at)}.`, sparedText(alert)),
      others(alert, beside.now),
    );
    parts.push(`<p class="foot ways">${link}${button("give back", "Give it back", "link")}</p>`);
  } else {
    const holder = nameOf(taken);
    parts.push(fact("has", `${holder} has it since ${at(taken.at)}.`, sparedText(alert)));
    parts.push(button("take", `Take it from ${holder}`), `<p class="foot">${link}</p>`);
  }
  const form = `<form method="post">${hidden(alert, beside)}${parts.join("")}</form>`;
  // Above the button's place, which the fact takes: a second tap must not meet anything else.
  return footer(notes.join("") + naming(alert, beside) + form);
}

const hidden = (alert: OpenAlert, { browser }: Beside): string =>
  `<input type="hidden" name="seen" value="${seenText(alert)}"><input type="hidden" name="browser" value="${browser}">`;

/** The alert is taken at the first tap; whose name stands there for others can wait. */
function naming(alert: OpenAlert, beside: Beside): string {
  const { ack: taken, isYours } = alert;
  if (!isYours || beside.claim.person !== undefined || taken?.who !== NOBODY_KNOWN) return "";
  return `<form method="post" class="naming">${hidden(alert, beside)}<label for="name">Your name, for the others</label>
<input class="field" id="name" name="name" required maxlength="${ACK_NAME_LENGTH_MAX}" autocomplete="given-name">
${button("name", "Save")}</form>`;
}

function sparedText({ next }: OpenAlert): string {
  const names = receiverNames(next.map(({ handler }) => handler)).map(text);
  return names.length === 0
    ? "Nobody else is called."
    : `${names.join(", ")} will not be notified.`;
}

function others({ next, silence: { own, possible, until } }: OpenAlert, now: Time): string {
  const hand =
    next.length === 0
      ? ""
      : `<button type="button" class="act large" data-hand aria-expanded="false" aria-controls="hand">Hand to …</button>`;
  const names = next.map(
    ({ handler }) =>
      `<button class="act large" name="hand" value="${text(handler)}">${nameFor(handler)}</button>`,
  );
  const quiet =
    own !== undefined
      ? button("undo", `Silent until ${at(own.ends)}. Undo`)
      : until !== undefined
        ? `<p class="foot">Silent until ${at(until)}.</p>`
        : possible === undefined
          ? ""
          : button("silence", silenceText(possible, now));
  const chosen =
    names.length === 0 ? "" : `<div class="pair" id="hand" hidden>${names.join("")}</div>`;
  return quiet + hand === "" ? "" : `<div class="pair">${quiet}${hand}</div>${chosen}`;
}

const silenceText = (end: Time, now: Time): string =>
  end.ms - now.ms < ACK_SILENCE_MS
    ? `Silence until ${at(end)}`
    : `Silence ${lengthText(ACK_SILENCE_MS)}`;

/** In place of the buttons while no answer comes; the script puts it there. */
function waiting({ next, ack: taken }: OpenAlert): string {
  const [step] = taken === undefined ? next : [];
  const still =
    step === undefined
      ? ""
      : `, and ${nameFor(step.handler)} is still notified ${at(step.at, "at")}`;
  return `<template id="waiting"><button type="button" class="primary huge" data-again>Try now</button>
<p class="wait" role="alert"><b>No answer yet.</b> The phone has a bad connection${still}. <span data-next></span></p></template>`;
}

function toAlert({ claim: { topic, id }, hasPages }: Beside): string {
  if (!hasPages) return "";
  // Relative, as the page is wherever a proxy puts it.
  const address = alertAddress("..", topic, id);
  return `<a class="link" href="${text(address)}">Open the alert</a>`;
}
