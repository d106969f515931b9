/** SMTP authentication with separate credentials for each mechanism, as Alertmanager has them. */

import { createHmac } from "node:crypto";
import type { SMTPConnectionCustomAuthContext } from "nodemailer/lib/smtp-connection";

export interface SaslSettings {
  /** The authorization identity of PLAIN. Usually empty. */
  readonly identity: string;
  /** The secret of CRAM-MD5. Empty disables that mechanism. */
  readonly cramSecret: string;
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/**
 * Returns nodemailer's handler for the best mechanism that both sides support. PLAIN is used only
 * if `isProtected`. LOGIN is also used without TLS, which `require_tls: false` asks for.
 */
export function negotiateLogin(
  { identity, cramSecret }: SaslSettings,
  password: string,
  isProtected: () => boolean,
): (context: SMTPConnectionCustomAuthContext) => Promise<void> {
  return async ({ auth: { user = "" }, authMethods, sendCommand }) => {
    const expect = async (status: number, command: string): Promise<string> => {
      const reply = await sendCommand(command);
      // nodemailer appends the server's reply to this message.
      if (reply.status !== status) throw new Error("the login was refused");
      return reply.text;
    };
    if (cramSecret !== "" && authMethods.includes("CRAM-MD5")) {
      const challenge = Buffer.from(await expect(334, "AUTH CRAM-MD5"), "base64");
      const digest = createHmac("md5", cramSecret).update(challenge).digest("hex");
      await expect(235, base64(`${user} ${digest}`));
    } else if (password !== "" && authMethods.includes("PLAIN") && isProtected()) {
      await expect(235, `AUTH PLAIN ${base64(`${identity}\0${user}\0${password}`)}`);
    } else if (password !== "" && authMethods.includes("LOGIN")) {
      await expect(334, "AUTH LOGIN");
      await expect(334, base64(user));
      await expect(235, base64(password));
    } else {
      const offered = authMethods.join(", ") || "none that is supported";
      throw new Error(`the credentials fit no login mechanism; the server offers ${offered}`);
    }
  };
}
