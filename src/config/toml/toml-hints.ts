/**
 * Hints for common TOML errors, such as syntax from other formats. They never repeat values, which
 * may be secret.
 */

/**
 * Describes the error in a line and its fix. Returns `undefined` if the error is not recognized.
 */
export function tomlHint(lines: readonly string[], at: number, message: string) {
  const line = lines[at] ?? "";
  if (/^\s*(;|\/\/|--)/.test(line)) return "a comment begins with #";
  if (/[“”„‘’‚]/.test(line))
    return "these quotes come from a web page or a letter: write \"…\" or '…'";
  const [, key = "", sign = "", value = ""] = /^\s*([\w.-]+)\s*([=:])\s*(.*?)\s*$/.exec(line) ?? [];
  if (sign === ":")
    return value === "" ? `a section is written [${key}]` : `write = behind ${key}, not a colon`;
  if (sign === "") return undefined;
  const before = earlierLine(lines, at, key);
  if (before !== undefined) return `${key} stands in line ${before + 1} already`;
  return valueHint(key, value, message);
}

function valueHint(key: string, value: string, message: string): string | undefined {
  const bare = value.replace(/\s*#.*$/, "");
  if (bare === "") return `the value of ${key} is missing`;
  if (/^(true|yes|on)$/i.test(bare)) return `write ${key} = true`;
  if (/^(false|no|off)$/i.test(bare)) return `write ${key} = false`;
  if (/^[a-z:/~.*]/i.test(bare)) return `a text stands in quotes: ${key} = "…"`;
  if (message.includes("escape"))
    return `a backslash stands in single quotes: ${key} = '…', or is written twice`;
  const quote = /^["']/.exec(bare)?.[0];
  const isOpen = quote !== undefined && !bare.slice(1).includes(quote);
  return isOpen ? `the closing ${quote} is missing` : undefined;
}

/** The earlier line in the same section that sets this key. */
function earlierLine(lines: readonly string[], at: number, key: string): number | undefined {
  for (let i = at - 1; i >= 0 && !/^\s*\[/.test(lines[i] ?? ""); i--)
    if (/^\s*([\w.-]+)\s*=/.exec(lines[i] ?? "")?.[1] === key) return i;
  return undefined;
}
