/** Finds settings that leave the API open, for the startup log and for `doctor`. */

import type { UserService } from "#auth/user-service.ts";
import { isLoopback } from "#cluster/messages/ip.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { splitAddress } from "#config/sections/shared.ts";

/** `off`: user management is disabled. `no-admin`: it is enabled, but there is no administrator. */
export type UsersState = "off" | "no-admin" | "ready";

export function usersState(config: DaemonConfig, users: UserService): UsersState {
  if (!checksUsers(config, users)) return "off";
  return users.hasAdmin() || users.isAdminElsewhere ? "ready" : "no-admin";
}

/** Users count even without `[auth] enabled`, as soon as a member with authentication has any. */
export function checksUsers({ auth, http }: DaemonConfig, users: UserService): boolean {
  return auth.enabled || (http["auth-enabled"] && !users.isUnused);
}

/**
 * True while a local request gets an administrator's rights without valid credentials. A proxy on
 * this machine that cannot be detected gives these rights to its clients.
 */
export function trustsLocalRequests({ http }: DaemonConfig, users: UsersState): boolean {
  if (!http["auth-enabled"]) return false;
  return users === "no-admin" || (users === "off" && http["shared-secret"] === "");
}

export function isOpenToNetwork({ http }: DaemonConfig): boolean {
  return !http["auth-enabled"] && !isLoopback(splitAddress(http["bind-address"]).host);
}

/** Warnings for the log. There are none when every remote client needs credentials. */
export function apiWarnings(
  config: DaemonConfig,
  port: number,
  users: UsersState,
): readonly string[] {
  const { http } = config;
  if (!http["auth-enabled"]) {
    if (!isOpenToNetwork(config)) return [];
    if (http["anonymous-access"] === "alerts")
      return [`anyone who can reach port ${port} can read, post and silence alerts`];
    const access =
      http["anonymous-access"] === "unrestricted"
        ? "has full access"
        : "can change rules and read handlers";
    return [
      // Suggest no port, because instances that share a configuration file use different ones.
      `anyone who can reach port ${port} ${access}: ` +
        "set [http] auth-enabled = true, or 127.0.0.1 as the host of bind-address",
    ];
  }
  return [
    ...(users === "off" ? [NO_USERS] : []),
    ...(trustsLocalRequests(config, users) ? [NO_ADMINISTRATOR] : []),
  ];
}

const NO_USERS =
  "[http] auth-enabled is on and there are no users: names are not checked when points are written, and other " +
  "requests need a token or come from this machine; set [auth] enabled = true and add users with kapacitor user add";

const NO_ADMINISTRATOR =
  "authentication is on and there is no administrator: any client on this machine, or behind a local proxy that " +
  "sends no forwarding header, can act as one; create one with kapacitor user add NAME -admin";
