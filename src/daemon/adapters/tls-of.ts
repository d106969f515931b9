/** The TLS files that a section names. In a file of its own: what reaches clouds is loaded only where one is configured. */

import { readTlsFiles, type TlsContents } from "#clients/tls-files.ts";

/** The client side of TLS, as sections spell it. */
interface TlsSection {
  readonly "ssl-ca": string;
  readonly "ssl-cert": string;
  readonly "ssl-key": string;
  readonly "insecure-skip-verify": boolean;
}

/** Rejects when a file cannot be read. */
export function tlsOf(section: TlsSection): Promise<TlsContents> {
  return readTlsFiles({
    ca: section["ssl-ca"],
    cert: section["ssl-cert"],
    key: section["ssl-key"],
    insecureSkipVerify: section["insecure-skip-verify"],
  });
}
