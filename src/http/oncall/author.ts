/** Maps a single sign-on user to a person in the on-call directory. */

import type { Principal } from "#auth/permissions.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import type { HttpServices } from "../services.ts";

type Directory = Pick<HttpServices, "oncall" | "users">;

/** The name under which the user's acknowledgements, silences and swaps are recorded. */
export function authorOf(user: Principal, services: Directory): string {
  return personOf(user, services) ?? user.name;
}

/**
 * The ID of the only person with the user's email address, or else of the person whose ID is the
 * username. A username alone does not claim the person of a stored user.
 */
export function personOf(
  { external }: Principal,
  { oncall, users }: Directory,
): string | undefined {
  if (external === undefined) return undefined;
  const people = oncall.people();
  const email = external.email.toLowerCase();
  const [owner, other] = email === "" ? [] : people.filter((one) => emailsOf(one).includes(email));
  if (owner !== undefined && other === undefined) return owner.id;
  const id = people.find((one) => one.id.toLowerCase() === external.username.toLowerCase())?.id;
  if (id === undefined) return undefined;
  const isTaken = users?.list().some(({ name }) => name.toLowerCase() === id.toLowerCase());
  return isTaken === true ? undefined : id;
}

function emailsOf({ ways }: PersonDefinition): readonly string[] {
  return ways
    .flatMap(({ kind, options }) => (kind === "smtp" ? (options?.["to"] ?? []) : []))
    .map((address) => String(address).toLowerCase());
}
