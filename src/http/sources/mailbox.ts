/** Receives emails as alerts. The part of an address before the `@` is a token with the permission `email`. */

import { tokenNameOf } from "#auth/api-tokens.ts";
import { emailTeamOf, isEmailPermission } from "#auth/permissions.ts";
import { TEAM_LABEL } from "#domain/teams.ts";
import { invalid } from "#lib/request-error.ts";
import { sourceRecords } from "#posted-alerts/sources/definition.ts";
import { fromEmail, readEmail } from "#posted-alerts/sources/email.ts";
import { type Mapping, mappingOf } from "#posted-alerts/sources/mapping.ts";
import type { IncomingEmail, Mailbox } from "#posted-alerts/sources/smtp-listener.ts";
import type { Integration } from "../pagers/integration.ts";
import type { Services } from "../services.ts";
import { submitReports } from "./intake.ts";
import { noteRejection, noteUnreadable } from "./rejections.ts";

type Uses = Services<"cluster" | "definitions" | "prometheus" | "users">;

/** Emails are parsed one at a time, because each needs many times its size in memory. */
let lastParse: Promise<unknown> = Promise.resolve();

export function mailboxOf(services: Uses): Mailbox {
  return {
    checkRecipient: (address) => void holderOf(address, services),
    receive: (email) => receive(email, services),
  };
}

/** Throws `invalid`, with a message that does not contain the address. */
function holderOf(address: string, { users }: Uses): Integration {
  const holder = users?.tokens.verify(address.toLowerCase().replace(/[+@].*/s, ""));
  if (holder === "expired") throw invalid("this address has expired");
  const permission = holder?.permissions.find(isEmailPermission);
  if (holder === undefined || permission === undefined)
    throw invalid("unknown or revoked address; this server does not relay");
  return { name: tokenNameOf(holder), team: emailTeamOf(permission) };
}

async function receive(
  { bytes, hasNullSender, recipients }: IncomingEmail,
  services: Uses,
): Promise<void> {
  const holders = recipients.map((address) => holderOf(address, services));
  const parsed = lastParse.then(() => readEmail(bytes, hasNullSender, services.clock.now().ms));
  lastParse = parsed.catch(() => {});
  const email = await parsed.catch(async (error: unknown) => {
    for (const { name } of holders) await noteUnreadable(`token:${name}`, error, services);
    throw error;
  });
  let refusal: string | undefined;
  for (const holder of holders) {
    const { name, team } = holder;
    if (email.ignored !== undefined)
      services.log.info("ignored an email", {
        service: "email-input",
        source: name,
        reason: email.ignored,
      });
    const { error, reports } = fromEmail(email, name, mappingFor(holder, services));
    await submitReports(reports, team ? { [TEAM_LABEL]: team } : {}, services);
    if (error === undefined) continue;
    refusal = `alert source ${name}: ${error}`;
    await noteRejection(`token:${name}`, refusal, services);
  }
  if (refusal !== undefined) throw invalid(refusal);
}

/** A team's definition applies only to its own addresses, or it could drop the alerts of others. */
function mappingFor(
  { name, team }: Integration,
  { clock, records, transactions }: Uses,
): Mapping | undefined {
  const definition = records.of(sourceRecords).get(name);
  if (definition === undefined) return undefined;
  const owner = transactions.services.owners.teamOf({ kind: "alert-source", key: name });
  return (owner ?? team) === team ? mappingOf(definition, clock) : undefined;
}
