/**
 * The actions of the buttons on an answer page. Taking and handing over an alert change nothing if somebody else has changed its
 * acknowledgement since the page was shown: the new page shows that change.
 */

import type { AckDraft, AckEdit } from "#alert/acks/ack-service.ts";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import type { HttpServices } from "../services.ts";
import { MADE_HERE, type OpenAlert, type Visitor } from "./ack-view.ts";

/** A button with what its page knew. */
export interface Pressed {
  readonly action: string;
  /** The acknowledgement that the page showed, as `seenText` writes it; empty: none. */
  readonly seen: string;
  readonly handler: string;
}

export interface Changed {
  /** The reason why the change failed; empty when it succeeded, or when nothing was to be changed. */
  readonly problem: string;
  /** Some members that may notify have not received the change. */
  readonly isPartial: boolean;
}

const DONE: Changed = { problem: "", isPartial: false };

/** The text by which the page names the acknowledgement that it shows. */
export function seenText({ ack }: Pick<OpenAlert, "ack">): string {
  return ack === undefined ? "" : String(Math.round(ack.at.ms));
}

export function change(
  claim: AckClaim,
  { action, seen, handler }: Pressed,
  alert: OpenAlert,
  visitor: Visitor,
  services: HttpServices,
): Promise<Changed> | Changed {
  const { acks } = services;
  const draft = draftOf(claim, alert, visitor);
  const isCurrent = seen === seenText(alert);
  switch (action) {
    case "take":
      // A second tap, or a repeated request whose answer was lost.
      if (alert.isYours && alert.ack?.asked === undefined) return DONE;
      return isCurrent || alert.isYours ? edited(acks.take(claim, draft)) : DONE;
    case "name":
      return alert.isYours ? edited(acks.take(claim, draft)) : DONE;
    case "give back":
      return alert.isYours ? edited(acks.giveBack(claim)) : DONE;
    case "hand": {
      const isNext = alert.next.some((step) => step.handler === handler);
      if (!isNext || !(isCurrent || alert.isYours)) return DONE;
      return edited(acks.hand(claim, handler, draft));
    }
    case "silence":
      return silence(claim, alert, draft.who, services);
    case "undo":
      return undo(alert, services);
    default:
      return { ...DONE, problem: "this page does not know that button" };
  }
}

/** A visitor who has typed no name can take the alert, too: a name can follow later. */
export function draftOf(
  { handler, person }: AckClaim,
  { ack }: Pick<OpenAlert, "ack">,
  visitor: Visitor,
): AckDraft {
  const { browser, name } = visitor;
  const isKnown = person !== undefined;
  return {
    who: person ?? (name === "" ? NOBODY_KNOWN : name),
    isVerified: isKnown,
    via: handler,
    comment: ack?.browser === browser ? ack.comment : "",
    ...(isKnown ? {} : { browser }),
  };
}

/** The holder of an alert who has not said a name. */
export const NOBODY_KNOWN = "somebody";

async function edited(editing: Promise<AckEdit>): Promise<Changed> {
  const edit = await editing;
  if (edit.kind === "done") return { ...DONE, isPartial: edit.unreached.length > 0 };
  return { ...DONE, problem: edit.reason === "not open" ? "" : edit.error };
}

async function silence(
  { topic, id }: AckClaim,
  { silence: { possible } }: OpenAlert,
  author: string,
  { clock, silences }: HttpServices,
): Promise<Changed> {
  if (possible === undefined) return DONE;
  const is = { isRegex: false, isEqual: true };
  const edit = await silences.create({
    matchers: [
      { name: "topic", value: topic, ...is },
      { name: "id", value: id, ...is },
    ],
    starts: clock.now(),
    ends: possible,
    startsNow: true,
    endsByClock: true,
    author,
    comment: MADE_HERE,
  });
  return edit.kind === "done" ? DONE : { ...DONE, problem: edit.error };
}

async function undo({ silence: { own } }: OpenAlert, { silences }: HttpServices): Promise<Changed> {
  if (own !== undefined) await silences.expire(own.id);
  return DONE;
}
