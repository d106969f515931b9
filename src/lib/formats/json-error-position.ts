/** Finds the line of a JSON syntax error, which Bun's `JSON.parse` does not report. */

const BLANK = /[ \t\n\r]*/y;
const MARK = /[{}[\],:]/y;
const TEXT = /"(?:[^"\\\p{Cc}]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/uy;
const OTHER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?![\w.])|(?:true|false|null)(?!\w)/y;

type Expected = "value" | "value or ]" | "key" | "key or }" | ":" | ", or end";

/**
 * Returns the 1-based line of the first invalid token, or the last line if the text is truncated.
 */
export function jsonErrorLine(text: string): number {
  const open: string[] = [];
  let wanted: Expected = "value";
  let at = 0;
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const found = pattern.exec(text)?.[0];
    at += found?.length ?? 0;
    return found;
  };
  for (;;) {
    take(BLANK);
    const start = at;
    const mark = take(MARK);
    const isText = mark === undefined && take(TEXT) !== undefined;
    const isValue = isText || (mark === undefined && take(OTHER) !== undefined);
    const next: Expected | undefined = isValue
      ? afterValue(wanted, isText)
      : afterMark(wanted, mark, open);
    if (next === undefined) return lineAt(text, start);
    if (open.length === 0 && next === ", or end") {
      take(BLANK);
      return lineAt(text, at);
    }
    wanted = next;
  }
}

/** Returns the next expected token after a value, or `undefined` if no value is allowed here. */
function afterValue(wanted: Expected, isText: boolean): Expected | undefined {
  if (wanted === "key" || wanted === "key or }") return isText ? ":" : undefined;
  return wanted === "value" || wanted === "value or ]" ? ", or end" : undefined;
}

function afterMark(
  wanted: Expected,
  mark: string | undefined,
  open: string[],
): Expected | undefined {
  const isValue = wanted === "value" || wanted === "value or ]";
  switch (mark) {
    case "{":
    case "[":
      if (!isValue) return undefined;
      open.push(mark);
      return mark === "{" ? "key or }" : "value or ]";
    case "}":
    case "]": {
      const isEmpty = wanted === (mark === "}" ? "key or }" : "value or ]");
      if (!isEmpty && wanted !== ", or end") return undefined;
      return open.pop() === (mark === "}" ? "{" : "[") ? ", or end" : undefined;
    }
    case ":":
      return wanted === ":" ? "value" : undefined;
    case ",":
      if (wanted !== ", or end") return undefined;
      return open.at(-1) === "{" ? "key" : "value";
    default:
      return undefined;
  }
}

const lineAt = (text: string, at: number): number => text.slice(0, at).split("\n").length;
