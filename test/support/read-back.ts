/** Makes a test or a simulator fail if it writes a row or a payload that cannot be decoded. */

import { setReadBack } from "#lib/read-back.ts";

setReadBack(reportError);

/** Turns the check off until the result is disposed of, for a test that writes damage on purpose. */
export function allowUnreadable(): Disposable {
  setReadBack(undefined);
  return { [Symbol.dispose]: () => setReadBack(reportError) };
}
