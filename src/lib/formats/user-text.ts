/**
 * Decodes user-supplied text from files, request bodies and stdin.
 *
 * It accepts UTF-8 with or without a byte order mark (BOM), and UTF-16 as written by PowerShell and
 * Notepad. Line endings are normalized to LF, because string literals in scripts can span lines.
 * Other encodings are rejected with the line and a hint, because a wrong guess would corrupt
 * characters.
 */

/** The encoding, BOM and line ending of a file, so that `encodeUserText` can preserve them. */
export interface TextForm {
  readonly encoding: "utf-8" | "utf-16le" | "utf-16be";
  readonly hasMark: boolean;
  readonly lineEnd: "\n" | "\r\n" | "\r";
}

export interface UserText {
  readonly text: string;
  readonly form: TextForm;
}

/** The input cannot be decoded. The message names the source and line, and suggests a fix. */
export class TextError extends Error {
  override name = "TextError";
  readonly line: number;

  constructor(source: string, line: number, reason: string) {
    super(`${source}:${line}: ${reason}`);
    this.line = line;
  }
}

const MARKS = [
  { encoding: "utf-8", bytes: [0xef, 0xbb, 0xbf] },
  { encoding: "utf-16le", bytes: [0xff, 0xfe] },
  { encoding: "utf-16be", bytes: [0xfe, 0xff] },
] as const;
const NEWLINE = 10;

/** `source` names the input in errors, such as a path or `request body`. Throws `TextError`. */
export function readUserText(bytes: Uint8Array, source: string): string {
  return readWithForm(bytes, source).text;
}

/** Returns the text and its original format. Throws `TextError`. */
export function readWithForm(bytes: Uint8Array, source: string): UserText {
  const { encoding, skipped } = encodingOf(bytes);
  const body = skipped === 0 ? bytes : bytes.subarray(skipped);
  const raw = decode(body, encoding, source);
  const lineEnd = lineEndOf(raw);
  return {
    text: lineEnd === "\n" ? raw : raw.replaceAll(lineEnd, "\n"),
    form: { encoding, hasMark: skipped > 0, lineEnd },
  };
}

/** A lone CR counts as a line ending only if the text has no LF, as in classic Mac files. */
function lineEndOf(text: string): TextForm["lineEnd"] {
  if (text.includes("\r\n")) return "\r\n";
  return text.includes("\r") && !text.includes("\n") ? "\r" : "\n";
}

/** Encodes text in the format of the file that it came from. */
export function encodeUserText(text: string, { encoding, hasMark, lineEnd }: TextForm): Uint8Array {
  const marked = (hasMark ? "\ufeff" : "") + text.replaceAll("\n", lineEnd);
  if (encoding === "utf-8") return new TextEncoder().encode(marked);
  const bytes = Buffer.from(marked, "utf16le");
  return encoding === "utf-16be" ? bytes.swap16() : bytes;
}

/** Returns the length of a leading UTF-8 BOM, or 0. */
export function markLength(bytes: Uint8Array): number {
  return bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;
}

function encodingOf(bytes: Uint8Array): { encoding: TextForm["encoding"]; skipped: number } {
  for (const { encoding, bytes: mark } of MARKS) {
    if (mark.every((byte, i) => bytes[i] === byte)) return { encoding, skipped: mark.length };
  }
  // Without a BOM, detect UTF-16 by the zero byte next to each ASCII character.
  const [a = 1, b = 1, c = 1, d = 1] = bytes;
  if (a !== 0 && b === 0 && c !== 0 && d === 0) return { encoding: "utf-16le", skipped: 0 };
  if (a === 0 && b !== 0 && c === 0 && d !== 0) return { encoding: "utf-16be", skipped: 0 };
  return { encoding: "utf-8", skipped: 0 };
}

function decode(bytes: Uint8Array, encoding: TextForm["encoding"], source: string): string {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    if (encoding !== "utf-8") {
      throw new TextError(source, 1, "not valid UTF-16 text; save it as UTF-8");
    }
    const at = badByte(bytes);
    throw new TextError(source, lineAt(bytes, at), notUtf8(bytes, at));
  }
}

function notUtf8(bytes: Uint8Array, at: number): string {
  const shown = (bytes[at] ?? 0).toString(16).padStart(2, "0");
  if (bytes.includes(0)) return `not UTF-8 text (byte 0x${shown}); is it a text file?`;
  return (
    `not UTF-8 text (byte 0x${shown}); it is probably Windows-1252 or another code page: ` +
    "save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8"
  );
}

function lineAt(bytes: Uint8Array, at: number): number {
  let line = 1;
  for (let i = bytes.indexOf(NEWLINE); i >= 0 && i < at; i = bytes.indexOf(NEWLINE, i + 1)) line++;
  return line;
}

/** Returns the offset of the first invalid UTF-8 byte, or the length if there is none. */
export function badByte(bytes: Uint8Array): number {
  let i = 0;
  while (i < bytes.length) {
    const size = sequenceLength(bytes, i);
    if (size === 0) return i;
    i += size;
  }
  return i;
}

/**
 * Returns the length of the UTF-8 sequence at `at`, or 0 if it is overlong, a surrogate or
 * truncated.
 */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number;
  if (first < 0x80) return 1;
  const size = first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
  const second = bytes[at + 1] ?? 0;
  const low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
  const high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
  if (second < low || second > high) return 0;
  for (let i = at + 2; i < at + size; i++) if (((bytes[i] ?? 0) & 0xc0) !== 0x80) return 0;
  return size;
}
