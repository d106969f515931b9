/** Receives emails as alerts. The part of an address before the `@` is a token with the permission `email`. */

import { type ApiTokens, tokenNameOf } from "#auth/api-tokens.ts";
import { emailTeamOf, isEmailPermission } from "#auth/permissions.ts";
import { TEAM_LABEL } from "#domain/teams.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { invalid } from "#lib/request-error.ts";
import type { Integration } from "../pager-alerts.ts";
import { sourceRecords } from "./definition.ts";
import { fromEmail, readEmail } from "./email.ts";
import { type IntakeDeps, submitReports } from "./intake.ts";
import { type Mapping, mappingOf } from "./mapping.ts";
import type { IncomingEmail, Mailbox } from "./smtp-listener.ts";

export interface MailboxDeps extends IntakeDeps {
  readonly log: Log;
  readonly tokens: Pick<ApiTokens, "verify">;
  /** Returns the team that owns the definition of an alert source. */
  teamOfSource(id: string): string | undefined;
  /** Records why the email of a valid address was refused. Never rejects. */
  noteRejection(sender: string, reason: string): Promise<void>;
}

/** Emails are parsed one at a time, because each needs many times its size in memory. */
let lastParse: Promise<unknown> = Promise.resolve();

export function mailboxOf(deps: MailboxDeps): Mailbox {
  return {
    checkRecipient: (address) => void holderOf(address, deps),
    receive: (email) => receive(email, deps),
  };
}

/** Throws `invalid`, with a message that does not contain the address. */
function holderOf(address: string, { tokens }: MailboxDeps): Integration {
  const holder = tokens.verify(address.toLowerCase().replace(/[+@].*/s, ""));
  if (holder === "expired") throw invalid("this address has expired");
  const permission = holder?.permissions.find(isEmailPermission);
  if (holder === undefined || permission === undefined)
    throw invalid("unknown or revoked address; this server does not relay");
  return { name: tokenNameOf(holder), team: emailTeamOf(permission) };
}

async function receive(
  { bytes, hasNullSender, recipients }: IncomingEmail,
  deps: MailboxDeps,
): Promise<void> {
  const holders = recipients.map((address) => holderOf(address, deps));
  const parsed = lastParse.then(() => readEmail(bytes, hasNullSender, deps.clock.now().ms));
  lastParse = parsed.catch(() => {});
  const email = await parsed.catch(async (error: unknown) => {
    for (const { name } of holders) await deps.noteRejection(`token:${name}`, errorMessage(error));
    throw error;
  });
  let refusal: string | undefined;
  for (const holder of holders) {
    const { name, team } = holder;
    if (email.ignored !== undefined)
      deps.log.info("ignored an email", {
        service: "email-input",
        source: name,
        reason: email.ignored,
      });
    const { error, reports } = fromEmail(email, name, mappingFor(holder, deps));
    await submitReports(reports, team ? { [TEAM_LABEL]: team } : {}, deps);
    if (error === undefined) continue;
    refusal = `alert source ${name}: ${error}`;
    await deps.noteRejection(`token:${name}`, refusal);
  }
  if (refusal !== undefined) throw invalid(refusal);
}

/** A team's definition applies only to its own addresses, or it could drop the alerts of others. */
function mappingFor(
  { name, team }: Integration,
  { clock, records, teamOfSource }: MailboxDeps,
): Mapping | undefined {
  const definition = records.of(sourceRecords).get(name);
  if (definition === undefined) return undefined;
  const owner = teamOfSource(name);
  return (owner ?? team) === team ? mappingOf(definition, clock) : undefined;
}
