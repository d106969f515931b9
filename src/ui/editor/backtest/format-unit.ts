/** Formats a duration as a unit label, such as "min" or "× 5 min". */

const UNITS: readonly (readonly [ms: number, word: string])[] = [
  [86_400_000, "d"],
  [3_600_000, "h"],
  [60_000, "min"],
  [1000, "s"],
  [1, "ms"],
];

export function formatUnit(ms: number): string {
  const exact = UNITS.find(([unit]) => unit === ms);
  if (exact !== undefined) return exact[1];
  const [unit, word] = UNITS.find(([size]) => ms >= size && ms % size === 0) ?? [1, "ms"];
  return `× ${ms / unit} ${word}`;
}
