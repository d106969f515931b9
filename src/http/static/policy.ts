/** Headers of everything that browsers show: a foreign word that gets into a page can do nothing there. */

/** Only what this server sends is run, shown or asked, and no other page may frame it. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
  "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

export const GUARDS = {
  "Content-Security-Policy": POLICY,
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
} as const;

/** For a page that holds its style itself, or the first of it. */
export function guardsWith(style: string, isFirst = false): Readonly<Record<string, string>> {
  const hash = new Bun.CryptoHasher("sha256").update(style).digest("base64");
  const others = isFirst ? "'self' " : "";
  const policy = POLICY.replace("style-src 'self'", `style-src ${others}'sha256-${hash}'`);
  return { ...GUARDS, "Content-Security-Policy": policy };
}
