/**
 * Users whom an identity provider or an authentication proxy vouches for. They are not stored, and
 * their permissions follow from their groups.
 *
 * Their names start with the source and a colon, as in `oidc:eva`. No stored user has a colon, so
 * an external user can never be mistaken for one.
 */

import { suggest } from "#lib/did-you-mean.ts";
import { USER_NAME_LENGTH_MAX } from "./limits.ts";
import { collapse, isPermission, PERMISSIONS, type Principal } from "./permissions.ts";

export type ExternalSource = "oidc" | "proxy";

export interface ExternalIdentity {
  readonly username: string;
  /** Empty unless the source has verified the address. */
  readonly email: string;
  readonly groups: readonly string[];
}

/** Each word is a permission or `admin`. */
export interface Grants {
  readonly everyone: readonly string[];
  readonly groups: ReadonlyMap<string, readonly string[]>;
}

const ADMIN = "admin";

export function grantError(word: string): string | undefined {
  if (word === ADMIN || isPermission(word)) return undefined;
  return `unknown permission ${JSON.stringify(word)}; ${suggest(word, [ADMIN, ...PERMISSIONS])}`;
}

export function isExternalName(name: string): boolean {
  return /^(?:oidc|proxy):/.test(name);
}

/** Returns the user, or the reason why this identity may not sign in. */
export function externalUser(
  source: ExternalSource,
  { username, email, groups }: ExternalIdentity,
  grants: Grants,
): Principal | string {
  // A comma is how a header that was sent twice arrives.
  if (!/^[^\p{C},]+$/u.test(username) || username.length > USER_NAME_LENGTH_MAX)
    return `a username must have 1 to ${USER_NAME_LENGTH_MAX} characters, and no commas or control characters`;
  const words = [...grants.everyone, ...groups.flatMap((group) => grants.groups.get(group) ?? [])];
  const isAdmin = words.includes(ADMIN);
  const permissions = isAdmin ? [] : collapse(words.filter(isPermission));
  if (!isAdmin && permissions.length === 0)
    return `${username} is in no group that has access to Kapacitor`;
  const external = { source, username, email };
  return { name: `${source}:${username}`, isAdmin, permissions, external };
}
