/** The text of refusals for other hosts, which the CLI also recognizes. */

export const OWN_HOST_ONLY = "is allowed only from the server's own host";

/** The refusal of something that only the server's own host may do without authentication. */
export function ownHostOnly(action: string): string {
  return (
    `${action} ${OWN_HOST_ONLY}; ` +
    'to allow it from here, enable authentication, or set [http] anonymous-access = "unrestricted"'
  );
}
