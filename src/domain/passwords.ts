/** The rule for new passwords in the CLI and the web UI. The API accepts any, as upstream's does. */

export const PASSWORD_LENGTH_MIN = 8;

/** Throws `Error` if the password is too short. */
export function checkNewPassword(password: string): void {
  if ([...password].length < PASSWORD_LENGTH_MIN)
    throw new Error(`a new password needs at least ${PASSWORD_LENGTH_MIN} characters`);
}
