/** Detects `-h`, `-help` or `--help` anywhere before a `--`. */

export function asksForHelp(args: readonly string[]): boolean {
  const end = args.indexOf("--");
  const read = end < 0 ? args : args.slice(0, end);
  return read.some((word) => /^--?h(elp)?$/.test(word));
}
