/**
 * Reads the rows that releases 1.7.0 and 1.8.0 wrote after the clock was set back. Their times have
 * a fraction of a millisecond, which the schemas reject.
 */

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|[\d.]+/g;
/** Nanoseconds as a string: the milliseconds with their fraction, followed by six more digits. */
const NANOSECONDS = /^("\d{13})\.\d+(\d{6}")$/;
const MILLISECONDS = /^(\d{13})\.\d+$/;

/** Decodes a row. If that fails, it tries again with whole milliseconds. */
export function decodeWithWholeTimes<T>(decode: (text: string) => T, text: string): T {
  try {
    return decode(text);
  } catch (error) {
    const repaired = text.replace(JSON_TOKEN, (token) =>
      token.replace(NANOSECONDS, "$1$2").replace(MILLISECONDS, "$1"),
    );
    if (repaired === text) throw error;
    return decode(repaired);
  }
}
