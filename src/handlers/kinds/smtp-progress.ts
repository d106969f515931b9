/**
 * Remembers the recipients that already have an event's mail. Not an entry of the registry.
 *
 * A mail server may take a mail for some recipients and put others off. A repetition must reach those alone, because the
 * others have it. The recipients are remembered between the attempts of one event.
 */

import type { Outcome } from "#alert/outcome.ts";
import { SENT } from "#alert/outcome.ts";
import type { RejectedRecipient } from "#clients/smtp.ts";
import { MAILS_REMEMBERED_MAX } from "../limits.ts";

/** RFC 5321: a server takes at least so many recipients at a time, and many take no more. */
const GROUP_MAX = 100;

/** Mail servers that want less say so in words of their own. */
const SLOWER = /too many|rate limit|limit exceeded|throttl/i;

/** Sends one mail to a group, of which only some still need it. */
export type SendGroup = (
  group: readonly string[],
  only: readonly string[],
) => Promise<
  { readonly unreached: readonly RejectedRecipient[] } | Exclude<Outcome, { kind: "sent" }>
>;

export class MailProgress {
  /** By event: those who need it no more, with the reason where the server refused them for good. */
  readonly #done = new Map<string, Map<string, string>>();

  async tell(event: string, to: readonly string[], send: SendGroup): Promise<Outcome> {
    const done = this.#of(event);
    let failure: Exclude<Outcome, { kind: "sent" }> | undefined;
    for (let i = 0; i < to.length; i += GROUP_MAX) {
      const group = to.slice(i, i + GROUP_MAX);
      const only = group.filter((address) => !done.has(address));
      if (only.length === 0) continue;
      const result = await send(group, only);
      if ("kind" in result) {
        if (result.kind === "rejected") for (const address of only) done.set(address, result.error);
        failure = failure?.kind === "retry" ? failure : result;
        continue;
      }
      const later = result.unreached.filter((one) => one.later);
      for (const address of only) {
        const missed = result.unreached.find((one) => one.address === address);
        if (missed?.later !== true) done.set(address, missed?.reason ?? "");
      }
      if (later.length > 0) failure = { kind: "retry", error: textOf(done, later) };
    }
    const outcome = outcomeOf(done, failure);
    if (outcome.kind === "sent" || outcome.kind === "rejected") this.#done.delete(event);
    return outcome;
  }

  #of(event: string): Map<string, string> {
    const known = this.#done.get(event) ?? new Map<string, string>();
    this.#done.set(event, known);
    const [oldest] = this.#done.keys();
    if (this.#done.size > MAILS_REMEMBERED_MAX && oldest !== undefined) this.#done.delete(oldest);
    return known;
  }
}

function outcomeOf(
  done: ReadonlyMap<string, string>,
  failure: Exclude<Outcome, { kind: "sent" }> | undefined,
): Outcome {
  if (failure !== undefined && failure.kind !== "rejected") {
    return SLOWER.test(failure.error) ? { kind: "slower", error: failure.error } : failure;
  }
  const refused = [...done].filter(([, reason]) => reason !== "");
  if (refused.length === 0) return SENT;
  if (failure !== undefined && refused.length === done.size) return failure;
  const missed = refused.map(([address, reason]) => ({ address, reason }));
  return { kind: "rejected", error: textOf(done, missed) };
}

function textOf(
  done: ReadonlyMap<string, string>,
  missed: readonly Pick<RejectedRecipient, "address" | "reason">[],
): string {
  const told = [...done.values()].filter((reason) => reason === "").length;
  const names = missed.map(({ address }) => address).join(", ");
  const reasons = [...new Set(missed.map(({ reason }) => reason))].join("; ");
  return `smtp: accepted for ${told} recipients, refused for ${names}: ${reasons}`;
}
