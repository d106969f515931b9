/** Text of others in its place: it cannot turn the text around it, and what would turn or hide letters is made visible. */

/** Marks that change the order of letters, or take no room: `gnp.exe` could read as `exe.png`. */
const HIDDEN = /[\u061c\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/gu;

/** Signs of their own that join letters, in many languages and emoji. */
const JOINERS = /[\u200c\u200d]/;

export function visible(text: string): string {
  return text.replace(HIDDEN, (mark) => {
    if (JOINERS.test(mark)) return mark;
    return `[U+${mark.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}]`;
  });
}

/** Receivers answer with whole pages now and then; a line needs their beginning. */
const BRIEF_MAX = 200;

export function brief(text: string): string {
  return visible(text.length > BRIEF_MAX ? `${text.slice(0, BRIEF_MAX)}…` : text);
}

/** Names in a sentence or on a button. */
const SHORT_MAX = 40;

export const short = (name: string): string =>
  name.length > SHORT_MAX ? `${name.slice(0, SHORT_MAX - 1)}…` : name;

export function Name({ children, class: name }: { children: string; class?: string }) {
  return <bdi {...(name === undefined ? {} : { class: name })}>{visible(children)}</bdi>;
}
