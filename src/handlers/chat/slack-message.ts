/**
 * Sends a notification to Slack, with the thread, buttons and chart that the configuration turns on.
 *
 * With threads, the first message of an incident shows its current state, and is the only one with
 * buttons. Edits notify nobody, so each later notification is also a reply.
 */

import type { Delivery } from "#alert/handler.ts";
import type { IncidentContext } from "#alert/message/incident-context.ts";
import type { Message } from "#alert/message/message.ts";
import { chartRequest } from "../chart/attach.ts";
import { textAt } from "../http/response.ts";
import type { SectionReader } from "../options/section-reader.ts";
import { afterSuccess, type ServiceRequest } from "../service-handler.ts";
import { sha256 } from "../text/short-key.ts";
import { acknowledgedText, chatButtonsOf, silencedText, withoutResponses } from "./buttons.ts";
import {
  chartUpload,
  type Fields,
  isWebApi,
  type Posted,
  postedIn,
  postRequest,
  type Target,
  THREAD_ERROR,
  updateRequest,
} from "./slack-api.ts";

export interface Destination extends Target {
  /** As the user wrote it. */
  readonly channel: string;
}

export interface Rendered {
  readonly fields: Fields;
  /** See `postRequest`. */
  readonly plain?: object | undefined;
  /** The text comes from the user's template, which does not say who has acknowledged. */
  readonly isTemplated?: boolean;
}

/** Without a message, it renders the event's own texts. */
export type Render = (message: Message | undefined, hasButtons: boolean) => Rendered;

/** The ID of the block that has the buttons. */
export const BUTTONS_BLOCK = "kapacitor-buttons";

/** `app` is the `[[slack]]` entry that has the token. */
export function slackRequest(
  to: Destination,
  app: SectionReader | undefined,
  delivery: Delivery,
  render: Render,
): ServiceRequest {
  const { message } = delivery;
  const incident = isWebApi(to.url) ? delivery.incident : undefined;
  const { fields, plain } = withButtons(app, incident, message, render);
  const post = postRequest(to, plain, fields);
  if (incident === undefined) return post;
  const hasThreads = app?.flag("threads") === true;
  const chartIn = (thread: Posted | undefined) =>
    thread &&
    chartRequest(delivery, `slack ${thread.channel}`, (chart) => chartUpload(to, thread, chart));
  const refresh = (one: IncidentContext) => stateUpdate(to, app, one, render);
  const opening = afterSuccess(post, (response) => {
    const posted = postedIn(response);
    if (!hasThreads) return [chartIn(posted)];
    if (posted !== undefined) incident.keepMessageId(encodeMessageId(to, posted));
    return [chartIn(posted), ...incident.bundled().map(refresh)];
  });
  const root = hasThreads ? decodeMessageId(to, incident.messageId()) : undefined;
  if (root === undefined) return opening;

  const own = render(message, false);
  const thread = { thread_ts: root.ts, reply_broadcast: incident.needsAttention() };
  const reply = afterSuccess(postRequest(to, own.plain, { ...own.fields, ...thread }), () => {
    incident.keepMessageId(encodeMessageId(to, root));
    return [refresh(incident), chartIn(root)];
  });
  return {
    ...reply,
    // Somebody has deleted the first message.
    fallback: (response) =>
      THREAD_ERROR.test(textAt(response.value, "error")) ? opening : reply.fallback?.(response),
  };
}

/** Returns the edit that makes the first message of a thread show the incident as it is now. */
export function stateUpdate(
  to: Destination,
  app: SectionReader | undefined,
  incident: IncidentContext | undefined,
  render: Render,
): ServiceRequest | undefined {
  const root = app?.flag("threads") ? decodeMessageId(to, incident?.messageId()) : undefined;
  if (root === undefined || incident === undefined) return undefined;
  const { fields, isTemplated } = withButtons(app, incident, incident.state(), render);
  const { acknowledgedBy = [], silence } = incident.responses() ?? {};
  const lines = [
    ...(isTemplated && acknowledgedBy.length > 0 ? [acknowledgedText(acknowledgedBy)] : []),
    ...(silence ? [silencedText(silence.by, silence.untilMs, incident.zone)] : []),
  ];
  const notes = lines.map((text) => ({ fallback: text, blocks: [textBlock(text)] }));
  return updateRequest(to, root, { attachments: attachmentsOf(fields).toSpliced(1, 0, ...notes) });
}

export function textBlock(text: string): object {
  return { type: "section", text: { type: "plain_text", text, emoji: false } };
}

/** The buttons are an attachment of their own, because a templated attachment cannot have blocks. */
export function withButtons(
  app: SectionReader | undefined,
  incident: IncidentContext | undefined,
  message: Message | undefined,
  render: Render,
): Rendered {
  const buttons = app?.text("socket-token") ? chatButtonsOf(incident, message) : [];
  const withLinks = render(message, false);
  if (buttons.length === 0) return withLinks;
  const elements = buttons.map(({ action, data, label }) => ({
    type: "button",
    action_id: action,
    text: { type: "plain_text", text: label },
    value: data,
    ...(action === "acknowledge" && { style: "primary" }),
  }));
  const blocks = [{ type: "actions", block_id: BUTTONS_BLOCK, elements }];
  const { fields } = render(message && withoutResponses(message), true);
  return {
    ...withLinks,
    fields: { ...fields, attachments: [...attachmentsOf(fields), { fallback: "Buttons", blocks }] },
    plain: withLinks.plain ?? attachmentsOf(withLinks.fields)[0],
  };
}

const attachmentsOf = ({ attachments }: Fields): readonly object[] =>
  Array.isArray(attachments) ? attachments : [];

/** The ID names the configured channel, so that an incident starts a new thread when that changes. */
export function encodeMessageId(to: Destination, { channel, ts }: Posted): string {
  return `${destinationKey(to)} ${channel} ${ts}`;
}

export function decodeMessageId(to: Destination, id = ""): Posted | undefined {
  const [key, channel = "", ts = ""] = id.split(" ");
  return key === destinationKey(to) ? { channel, ts } : undefined;
}

const destinationKey = ({ channel }: Destination): string => sha256(channel).slice(0, 8);
