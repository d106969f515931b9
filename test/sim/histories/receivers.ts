/** The receivers of a simulation, and the handler kind that sends to them. */

import type { AlertEvent } from "#alert/events/event.ts";
import { defineHandler, type HandlerKind } from "#alert/handlers/handler.ts";
import { type Outcome, SENT } from "#alert/handlers/outcome.ts";
import type { Level } from "#alert/level.ts";
import { option, optionsSchema } from "#alert/options/option-schema.ts";
import type { Clock } from "#lib/clock.ts";
import type { SimMember } from "../world/sim-member.ts";

/** `slow` accepts a request at once and responds late. `mute` accepts it and responds with an error. */
export type Fault = "down" | "hangs" | "slow" | "mute";

/** What one request said about one alert. */
export interface Notification {
  readonly atMs: number;
  readonly member: number;
  readonly receiver: string;
  readonly host: string;
  readonly level: Level;
  /** The tick of the point that raised the event. Absent in a synthetic recovery. */
  readonly tick: number | undefined;
  readonly isAccepted: boolean;
  readonly fault: Fault | undefined;
  readonly group?: { readonly id: string; readonly level: Level };
}

const RESPONSE_MS = 20;
export const SLOW_RESPONSE_MS = 1_700;
const FAILED: Outcome = { kind: "retry", error: "503 Service Unavailable" };

export class Receivers {
  readonly notifications: Notification[] = [];
  readonly #nowMs: () => number;
  readonly #faultOf: (receiver: string) => Fault | undefined;

  constructor(nowMs: () => number, faultOf: (receiver: string) => Fault | undefined) {
    this.#nowMs = nowMs;
    this.#faultOf = faultOf;
  }

  /** The handler kind for the current process of a member. Scripts use `.receiver('name')`. */
  kindFor(member: SimMember, clock: Clock): HandlerKind {
    const { boot } = member;
    return defineHandler<{ readonly name?: string }>({
      kind: "receiver",
      doc: "A simulated receiver.",
      options: optionsSchema({ name: option.text("The receiver.") }),
      external: true,
      tick: {
        property: {
          name: "receiver",
          params: ["string"],
          doc: "Notifies a simulated receiver.",
          opens: { goType: "*pipeline.ReceiverHandler", properties: [] },
        },
        optionsOf: ({ args: [name] }) => ({ name: name?.kind === "string" ? name.value : "" }),
      },
      open: ({ name = "" }) => ({
        receiver: () => name,
        receivers: () => [name],
        url: () => "http://receiver.test",
        send: ({ event }, signal) => {
          const { promise, resolve } = Promise.withResolvers<Outcome>();
          if (!member.runs(boot)) return promise;
          const fault = this.#faultOf(name);
          this.#record(event, { member: member.index, receiver: name, fault });
          signal.addEventListener("abort", () => resolve(FAILED));
          if (fault === "hangs") return promise;
          const outcome = fault === "down" || fault === "mute" ? FAILED : SENT;
          clock.after(fault === "slow" ? SLOW_RESPONSE_MS : RESPONSE_MS, () => resolve(outcome));
          return promise;
        },
      }),
    });
  }

  #record(event: AlertEvent, request: Pick<Notification, "member" | "receiver" | "fault">): void {
    const isAccepted = request.fault !== "down" && request.fault !== "hangs";
    const group = event.parts === undefined ? {} : { group: { id: event.id, level: event.level } };
    for (const { id, level, message } of event.parts?.map((part) => part.event) ?? [event]) {
      const digits = /^tick (\d+)$/.exec(message)?.[1];
      const tick = digits === undefined ? undefined : Number(digits);
      const about = { host: id, level, tick };
      this.notifications.push({ atMs: this.#nowMs(), ...request, ...about, isAccepted, ...group });
    }
  }
}
