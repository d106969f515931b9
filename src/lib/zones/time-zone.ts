/**
 * Local time, as people want to read it in messages: how far a zone is ahead of UTC at an instant, and its name then.
 *
 * The machine's zone is one for the process, as in Go. The daemon sets it at its start; until then, and where results
 * must not depend on the machine (test cases), it is UTC.
 */

export interface TimeZone {
  /** Go's name of the place: `UTC`, `Local`. */
  readonly place: string;
  /** Milliseconds ahead of UTC at an instant (ms since 1970). */
  offsetMs(ms: number): number;
  /** The abbreviation of the zone at that instant: `CET`, `CEST`. */
  nameAt(ms: number): string;
}

export const UTC: TimeZone = { place: "UTC", offsetMs: () => 0, nameAt: () => "UTC" };

let local = UTC;

export function localZone(): TimeZone {
  return local;
}

export function setLocalZone(zone: TimeZone): void {
  local = zone;
}

/** Names a zone by its offset where it has no other name: `+03`, `-0330`. */
export function offsetName(offsetMs: number): string {
  const minutes = Math.abs(offsetMs) / 60_000;
  const digits = [Math.floor(minutes / 60), minutes % 60].map((n) => String(n).padStart(2, "0"));
  return `${offsetMs < 0 ? "-" : "+"}${digits.join("").replace(/00$/, "")}`;
}
