/** People, rotas, shifts and swaps. */

import type { Static } from "@sinclair/typebox";
import { PersonBody, RotaBody, RotaDraft } from "./definition-shapes.ts";
import { type Endpoints, query } from "./endpoint.ts";
import { boolean, duration, integer, oneOf, string, time } from "./scalars.ts";
import { Level, list, maybe, named, nullable, object, optional, options } from "./schema.ts";

export const ContactMethod = named("ContactMethod", {
  kind: string("A handler kind."),
  after: optional(duration("The delay before this method is tried.")),
  levels: optional(list(Level, "The alert levels for which it is used. Default: all.")),
  options: optional(options()),
});
export type ContactMethod = Static<typeof ContactMethod>;

const zone = string("Time zone, such as Europe/Berlin.");

export const Person = named("Person", {
  id: string(),
  name: string(),
  ways: list(ContactMethod, "The contact methods, in the order in which they are tried."),
  away: list(string(), "Time off, such as 2027-04-02/2027-04-09."),
  zone,
});
export type Person = Static<typeof Person>;

export const PersonChange = named("PersonChange", {
  away: optional(list(string(), "Replaces the time off.")),
  methods: optional(
    list(
      ContactMethod,
      "Replaces `ways`. Only addresses at the services of `/oncall/contact-services`, their delays and levels, and the order can change.",
    ),
  ),
  phones: optional(
    list(
      object({ way: integer("The number of a twilio contact method, from 1."), number: string() }),
    ),
  ),
});
export type PersonChange = Static<typeof PersonChange>;

export const Rota = named("Rota", {
  id: string(),
  zone,
  people: list(string(), "Person IDs in rotation order."),
  turn: string("The shift length and the handoff time."),
  start: optional(string("A day on which the first person's shift begins.")),
  from: optional(string("The first day or time at which the rota applies.")),
  until: optional(string("The rota's last day, or the time of its end.")),
  hours: optional(string("When the rota applies. Default: around the clock.")),
  holidays: optional(list(string(), "Dates that count as outside the hours.")),
  rest: optional(string("The ID of the off-hours rota.")),
  announce: optional(
    object({
      kind: string("The handler kind that announces handoffs."),
      options: optional(options()),
    }),
  ),
});
export type Rota = Static<typeof Rota>;

export const ExportedRota = named("ExportedRota", {
  ...Rota.properties,
  "prune-swaps": optional(boolean("True if the rota has swaps from a file with this key.")),
  swaps: optional(
    list(
      object({ who: optional(string()), nobody: optional(boolean()), from: time(), until: time() }),
    ),
  ),
});
export type ExportedRota = Static<typeof ExportedRota>;

export const Shift = named("Shift", {
  from: time(),
  until: nullable(time()),
  who: nullable(string("The person on call.")),
  rota: string(),
  instead: optional(string("The person who was originally scheduled.")),
  swap: optional(string()),
  missing: optional(object({ who: string(), why: oneOf(["away", "gone"]) })),
  gap: optional(string("Why nobody is on call.")),
});
export type Shift = Static<typeof Shift>;

const span = { from: time(), until: time() };

export const Swap = named("Swap", {
  id: string(),
  rota: string(),
  who: string("Empty if the swap puts nobody on call."),
  ...span,
  by: string(),
  asked: boolean("The swap has been requested but not accepted yet."),
});
export type Swap = Static<typeof Swap>;

export const SwapResult = named("SwapResult", {
  ...Swap.properties,
  warning: optional(
    string(
      "Present if the person has time off during the swap or holds two escalation steps, or if nobody is paged.",
    ),
  ),
  alerts: optional(
    list(
      object({ topic: string(), event: string() }),
      "Acknowledged alerts that moved with the shift.",
    ),
  ),
});
export type SwapResult = Static<typeof SwapResult>;

export const PageBody = named("PageBody", {
  person: optional(
    string("ID of the person to page. Set exactly one of person, rota and receiver."),
  ),
  rota: optional(string("ID of the rota to page.")),
  receiver: optional(
    string("A receiver with rota_configs. Only its steps and its fallback are paged."),
  ),
  message: string(),
  user: maybe(string("Ignored if authentication is enabled.")),
});
export type PageBody = Static<typeof PageBody>;

const PageResult = object({
  topic: string(),
  event: string("The ID of the new alert."),
  receiver: optional(string("The receiver whose steps the page follows.")),
});
export type PageResult = Static<typeof PageResult>;

export const SwapBody = named("SwapBody", {
  rota: string(),
  who: optional(string("ID of the person who covers the shift. Required without `nobody`.")),
  nobody: maybe(boolean("Puts nobody on call, for example on a public holiday.")),
  from: maybe(time("Default: now.")),
  until: maybe(time("Default: the end of the shift.")),
  duration: maybe(duration()),
  "keep-alerts": maybe(boolean("Leaves acknowledged alerts with the previous person on call.")),
  user: maybe(string("Ignored if authentication is enabled.")),
});
export type SwapBody = Static<typeof SwapBody>;

export const CoverageProblem = named("CoverageProblem", {
  rota: string(),
  kind: oneOf(
    ["gap", "absence", "no-way"],
    "Nobody is on call, has time off, or cannot be notified.",
  ),
  ...span,
  who: optional(string()),
  says: string(),
});
export type CoverageProblem = Static<typeof CoverageProblem>;

export const EscalationGap = named("EscalationGap", {
  rota: string(),
  ...span,
  who: optional(string("The person who holds two steps. Absent if nobody is paged.")),
  says: string(),
});

export const Handoff = named("Handoff", {
  count: integer("The shift length, in units."),
  unit: oneOf(["hours", "days", "weeks", "months"]),
  day: integer("For weeks, the weekday, where 0 is Monday. For months, the day of the month."),
  time: string("Such as 09:00."),
});
export type Handoff = Static<typeof Handoff>;

export const RotaSchedule = named("RotaSchedule", {
  ...Rota.properties,
  now: Shift,
  next: nullable(Shift),
  turns: list(Shift),
  swaps: list(Swap),
  escalation: optional(list(string(), "The people whom an alert would escalate to now, in order.")),
  "fallback-after": optional(duration("When a receiver without `next` notifies its fallback.")),
  handoff: optional(Handoff),
});
export type RotaSchedule = Static<typeof RotaSchedule>;

export const CalendarAddress = named("CalendarAddress", {
  path: nullable(string()),
  url: optional(string("Present if [http] public-url is set.")),
});
export type CalendarAddress = Static<typeof CalendarAddress>;

export const TestNotification = named("TestNotification", {
  who: string(),
  way: integer("The number of the contact method from 1, or 0 if the person has none."),
  kind: string(),
  error: optional(string()),
  steps: optional(list(string(), "The escalation steps that can page the person.")),
});
export type TestNotification = Static<typeof TestNotification>;

const exported = query({
  export: boolean("Adds the start and the swaps that reproduce the schedule."),
});

const calendarQuery = query({
  rota: string("Selects all shifts of a rota. Default: the person's own shifts in all rotas."),
});

const range = { from: time("Default: now."), until: time("Default: four weeks after from.") };

export const endpoints = {
  "GET /oncall": {
    id: "getOncall",
    access: "read",
    summary: "Shows for each rota who is on call now and next, its shifts and its swaps.",
    query: query({ rota: string("A rota ID. Default: all rotas."), ...range }),
    response: object({
      ...span,
      rotas: list(RotaSchedule),
      problems: list(CoverageProblem),
      "escalation-gaps": optional(list(EscalationGap)),
      "level-gaps": optional(
        list(CoverageProblem, "People without a contact method for the level of their alerts."),
      ),
    }),
    errors: [400, 404],
    cacheable: true,
  },
  "POST /oncall/swaps": {
    id: "createSwap",
    access: "respond",
    summary: "Assigns all or part of a shift to a person, who must accept a current shift.",
    body: SwapBody,
    response: SwapResult,
    errors: [400, 404, 503],
  },
  "POST /oncall/swaps/:id/accept": {
    id: "acceptSwap",
    access: "respond",
    summary: "Accepts a swap that a colleague has requested.",
    response: SwapResult,
    errors: [404],
  },
  "DELETE /oncall/swaps/:id": {
    id: "cancelSwap",
    access: "respond",
    summary: "Cancels a swap.",
    errors: [404],
  },
  "POST /oncall/pages": {
    id: "pagePerson",
    access: "respond",
    summary:
      "Pages a person, a rota or a receiver's escalation steps, by raising a critical alert.",
    body: PageBody,
    response: PageResult,
    errors: [400, 404, 503],
  },
  "GET /people": {
    id: "listPeople",
    access: "read",
    summary: "Lists people by ID.",
    response: object({ people: list(Person) }),
  },
  "GET /people/:id": {
    id: "getPerson",
    access: "read",
    summary: "Shows a person.",
    response: Person,
    errors: [404],
  },
  "PUT /people/:id": {
    id: "savePerson",
    access: "api",
    summary: "Creates or replaces a person.",
    body: PersonBody,
    response: Person,
    errors: [400, 503],
  },
  "PATCH /people/:id": {
    id: "updatePerson",
    access: "respond",
    summary: "Changes time off and contact methods. Responders can change only their own.",
    body: PersonChange,
    response: Person,
    errors: [400, 404],
  },
  "GET /oncall/contact-services": {
    id: "listContactServices",
    access: "respond",
    summary: "Lists the configured services that people can add to their own contact methods.",
    response: object({
      services: list(
        object({
          id: string(),
          kind: string(),
          option: string("The option that takes the address."),
        }),
      ),
    }),
  },
  "POST /people/:id/tests": {
    id: "testContactMethod",
    access: "respond",
    summary:
      "Sends a test notification through a contact method. Responders can test only their own.",
    body: object({ way: integer("The number of the contact method, from 1.") }),
    response: TestNotification,
    errors: [400, 404],
    statuses: { 429: "The person has had too many tests in the last hour." },
  },
  "GET /people/:id/calendar": {
    id: "getPersonalCalendar",
    access: "respond",
    summary: "Returns one of your own calendar URLs.",
    query: calendarQuery,
    response: CalendarAddress,
    errors: [404],
  },
  "POST /people/:id/calendar": {
    id: "renewPersonalCalendar",
    access: "respond",
    summary: "Creates or replaces one of your own calendar URLs, which works without signing in.",
    query: calendarQuery,
    response: CalendarAddress,
    errors: [404, 503],
  },
  "DELETE /people/:id/calendar": {
    id: "revokePersonalCalendar",
    access: "respond",
    summary: "Revokes one of your own calendar URLs.",
    query: calendarQuery,
    errors: [404],
  },
  "GET /people/:id/steps": {
    id: "listStepsOfPerson",
    access: "api",
    summary:
      "Lists the receivers and handlers whose escalation steps name a person, and so prevent deleting them.",
    response: object({ steps: list(string()) }),
    errors: [404],
  },
  "DELETE /people/:id": {
    id: "deletePerson",
    access: "api",
    summary: "Deletes a person.",
    errors: [404],
    statuses: { 409: "The person is in a rota." },
  },
  "GET /rotas": {
    id: "listRotas",
    access: "read",
    summary: "Lists rotas (on-call schedules) by ID.",
    query: exported,
    response: object({ rotas: list(ExportedRota) }),
  },
  "GET /rotas/:id": {
    id: "getRota",
    access: "read",
    summary: "Shows a rota.",
    query: exported,
    response: ExportedRota,
    errors: [404],
  },
  "PUT /rotas/:id": {
    id: "saveRota",
    access: "api",
    summary:
      "Creates or replaces a rota. Without start, the person on call keeps the current shift.",
    body: RotaBody,
    response: Rota,
    errors: [400, 503],
  },
  "DELETE /rotas/:id": {
    id: "deleteRota",
    access: "api",
    summary: "Deletes a rota.",
    errors: [404],
    statuses: { 409: "A handler uses the rota, or it is the off-hours rota of another rota." },
  },
  "POST /rotas/preview": {
    id: "previewRota",
    access: "team",
    summary: "Previews the shifts of a rota without storing it.",
    query: query(range),
    body: RotaDraft,
    response: object({ turns: list(Shift) }),
    errors: [400],
  },
  "POST /rotas/:id/rehearse": {
    id: "testRota",
    access: "team",
    summary:
      "Sends a test notification to everyone in a rota, its off-hours rotas and its escalation steps.",
    response: object({
      sent: list(TestNotification),
      warnings: optional(list(string(), "Who was not tested, and whom real alerts would miss.")),
    }),
    errors: [404],
  },
  "GET /rotas/:id/calendar": {
    id: "getCalendar",
    access: "api",
    summary: "Returns the URL of a rota's calendar.",
    response: CalendarAddress,
    errors: [404],
  },
  "POST /rotas/:id/calendar": {
    id: "renewCalendar",
    access: "api",
    summary: "Creates or replaces the URL of a rota's calendar, which works without signing in.",
    response: CalendarAddress,
    errors: [404, 503],
  },
  "DELETE /rotas/:id/calendar": {
    id: "revokeCalendar",
    access: "api",
    summary: "Revokes the URL of a rota's calendar.",
    errors: [404],
  },
} satisfies Endpoints;
