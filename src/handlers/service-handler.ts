/**
 * The frame of kinds that send one HTTP request per event as their configuration section says. A kind states its service's
 * contract and builds the request; a switched-off section, a template that does not fit, values JSON cannot hold and
 * every answer are dealt with here.
 */

import type { Delivery, Handler, HandlerServices } from "#alert/handler.ts";
import type { Outcome } from "#alert/outcome.ts";
import { encodeJson, sorted } from "#lib/formats/json.ts";
import type { AnswerRules } from "./http/http-outcome.ts";
import { type HttpRequest, JSON_HEADERS, sendHttp } from "./http/http-sender.ts";
import type { Said } from "./http/response.ts";
import { SHORT_TEXT_MAX } from "./limits.ts";
import { rejectingTemplateErrors } from "./options/option-template.ts";
import {
  NOT_ENABLED,
  namedElement,
  type SectionReader,
  sectionElements,
} from "./options/section-reader.ts";
import { tlsSettings } from "./options/tls-settings.ts";
import { messageOf } from "./text/message.ts";
import { cutText } from "./text/truncate.ts";

export { cutBytes } from "./text/truncate.ts";

/** The documented rules of a service, as far as sending depends on them. */
export interface Contract extends AnswerRules {
  /** Keys of the section that name whose requests are counted; options of the same names override them. */
  readonly account: readonly string[];
  /** More keys that say who in the account is notified; lists of the options end in `-list`. */
  readonly place?: readonly string[] | ((section: SectionReader) => readonly string[]);
  /** Longest texts by member: characters, or bytes where the kind says so. Longer ones are refused by the service. */
  readonly longest?: Readonly<Record<string, number>>;
}

export interface ServiceKind {
  readonly contract: Contract;
  /** The configuration section. */
  readonly section: string;
  /** Of a section that is a list: the element the handler names; empty = the default one. */
  readonly workspace?: string;
  /** The handler's options. */
  readonly given: object;
}

/** The parts of a request that a kind decides; the contract and the section decide the rest. JSON unless its headers differ. */
export interface ServiceRequest extends Pick<HttpRequest, "url" | "headers" | "body" | "secrets"> {
  /** As of `HttpRequest`. */
  again?(said: Said): ServiceRequest | undefined;
  after?(said: Said): ServiceRequest | undefined;
}

/** The request for an event, the same for several receivers of whom one is enough, or why there is none. */
export type BuildRequest = (
  section: SectionReader,
  delivery: Delivery,
) => ServiceRequest | readonly ServiceRequest[] | Outcome;

export function serviceHandler(
  services: HandlerServices,
  kind: ServiceKind,
  build: BuildRequest,
): Handler {
  return {
    receiver: accountOf(services, kind),
    receivers: () => receiversOf(services, kind),
    send: (delivery, signal) =>
      rejectingTemplateErrors(async () => {
        const section = elementOf(services, kind);
        if ("kind" in section) return section;
        const built = build(section, withMessage(delivery));
        const sendOne = (request: ServiceRequest): Promise<Outcome> =>
          sendHttp(services, requestOf(kind.contract, section, request), signal);
        if (isList(built)) return best(await Promise.all(built.map(sendOne)));
        if ("kind" in built) return built;
        const again = (said: Said): ServiceRequest | undefined =>
          built.again?.(said) ?? (said.status === TOO_LARGE ? shorter() : undefined);
        const shorter = (): ServiceRequest | undefined => {
          const other = build(section, shortened(delivery));
          return isList(other) || "kind" in other ? undefined : other;
        };
        return sendOne({ ...built, again });
      }),
  };
}

/** Services reject an empty message. */
function withMessage(delivery: Delivery): Delivery {
  const { event } = delivery;
  const message = messageOf(event);
  return message === event.message ? delivery : { ...delivery, event: { ...event, message } };
}

/** A receiver that refuses a request for its size, by a limit that no contract knows, gets shorter texts. */
const TOO_LARGE = 413;

function shortened(delivery: Delivery): Delivery {
  const { event } = withMessage(delivery);
  const message = cutText(event.message, SHORT_TEXT_MAX);
  const details = cutText(event.details, SHORT_TEXT_MAX);
  return { ...delivery, event: { ...event, message, details, series: null } };
}

function isList<T>(value: T | readonly T[]): value is readonly T[] {
  return Array.isArray(value);
}

/** The outcome of one that was sent; otherwise of one that may still be sent later. */
function best(outcomes: readonly Outcome[]): Outcome {
  const [first = NOT_ENABLED] = outcomes;
  const sent = outcomes.find(({ kind }) => kind === "sent");
  return sent ?? outcomes.find(({ kind }) => kind !== "rejected") ?? first;
}

function requestOf(contract: Contract, section: SectionReader, built: ServiceRequest): HttpRequest {
  const tls = tlsSettings(section);
  const { again, after, ...plain } = built;
  const whole = (next: ServiceRequest | undefined): HttpRequest | undefined =>
    next && requestOf(contract, section, next);
  return {
    checksBody: true,
    ...contract,
    ...plain,
    headers: built.headers === undefined ? JSON_HEADERS : { ...JSON_HEADERS, ...built.headers },
    ...(tls === undefined ? {} : { tls }),
    ...(again === undefined ? {} : { again: (said: Said) => whole(again(said)) }),
    ...(after === undefined ? {} : { after: (said: Said) => whole(after(said)) }),
  };
}

/** The section in force, or why there is none. */
function elementOf(
  services: HandlerServices,
  { section, workspace = "" }: ServiceKind,
): SectionReader | Exclude<Outcome, { readonly kind: "sent" }> {
  const found = namedElement(sectionElements(services, section), "workspace", workspace);
  if (found?.flag("enabled") === true) return found;
  if (found !== undefined || workspace === "") return NOT_ENABLED;
  return { kind: "rejected", error: unknownWorkspace(workspace) };
}

/** The error for a named workspace that the configuration does not have. A section that is off gives none. */
export function workspaceProblem(
  services: HandlerServices,
  section: string,
  workspace = "",
): string | undefined {
  const elements = sectionElements(services, section);
  const isKnown = elements.some((element) => element.text("workspace") === workspace);
  const isOff = !elements.some((element) => element.flag("enabled"));
  return workspace === "" || isKnown || isOff ? undefined : unknownWorkspace(workspace);
}

function unknownWorkspace(workspace: string): string {
  return `unknown workspace ${JSON.stringify(workspace)}`;
}

/** Asked before each send, so it is made anew only when the configuration has changed. */
export function accountOf(services: HandlerServices, kind: ServiceKind): () => string {
  const options = new Map<string, unknown>(Object.entries(kind.given));
  let known: unknown;
  let name = "";
  return () => {
    const section = services.section(kind.section);
    if (section === known && name !== "") return name;
    known = section;
    const element = elementOf(services, kind);
    const parts =
      "kind" in element
        ? []
        : kind.contract.account.map((key) => options.get(key) || element.text(key));
    name = JSON.stringify([kind.section, ...parts]);
    return name;
  };
}

/** Without the kind: several kinds can post to one webhook. */
function receiversOf(services: HandlerServices, kind: ServiceKind): readonly string[] {
  const options = new Map<string, unknown>(Object.entries(kind.given));
  const element = elementOf(services, kind);
  if ("kind" in element) return [];
  const { account, place = [] } = kind.contract;
  const places = typeof place === "function" ? place(element) : place;
  const parts = [...account, ...places].map(
    (key) =>
      `${options.get(key) || options.get(`${key}-list`) || element.text(key) || element.texts(key)}`,
  );
  const [address = "", ...rest] = parts;
  return [receiverKey(address, ...rest)];
}

/** `address`: URL of a webhook, which is a receiver by itself; else `parts` say who behind it. */
export function receiverKey(address: string, ...parts: readonly string[]): string {
  const last = parts.findLastIndex((part) => part !== "");
  return JSON.stringify([URL.parse(address)?.href ?? address, ...parts.slice(0, last + 1)]);
}

/** A JSON body with keys in the order given and a final newline; `undefined` members are left out. */
export function jsonBody(value: object): string {
  return `${encodeJson(value)}\n`;
}

/** A JSON body with the outer keys sorted, as Go writes maps. */
export function sortedJsonBody(value: Readonly<Record<string, unknown>>): string {
  return `${encodeJson(sorted(value))}\n`;
}

/** Joins a base URL and a path with exactly one slash. */
export function joinUrl(base: string, path: string): string {
  return `${base.replace(/\/+$/, "")}/${path}`;
}

/** The first text that is not empty. */
export function firstText(...texts: readonly (string | undefined)[]): string {
  return texts.find((text) => text !== undefined && text !== "") ?? "";
}

/** The first list that has members. */
export function firstList(...lists: readonly (readonly string[] | undefined)[]): readonly string[] {
  return lists.find((list) => list !== undefined && list.length > 0) ?? [];
}

/** The address of this daemon that receivers show as the sender's. */
export function clientUrl(services: HandlerServices): string {
  return services.server.apiUrl ?? `http://${services.server.hostname}:9092/kapacitor/v1`;
}

/** HTTP's basic authentication, and what of it must not show. Nothing without a user. */
export function basicAuth(
  username: string,
  password: string,
): { readonly headers: Readonly<Record<string, string>>; readonly secrets: readonly string[] } {
  if (username === "") return { headers: {}, secrets: [] };
  const token = Buffer.from(`${username}:${password}`).toString("base64");
  return { headers: { Authorization: `Basic ${token}` }, secrets: [password, token] };
}
