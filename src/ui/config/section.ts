/** The configuration as its page shows it, and what takes a change back. */

import { get, part, post } from "../api/api.ts";

type Options = Readonly<Record<string, unknown>>;

interface Answer {
  readonly sections: Readonly<
    Record<
      string,
      {
        readonly elements: readonly {
          readonly link: { readonly href: string };
          readonly options: Options;
          readonly redacted: readonly string[] | null;
          readonly file?: Options;
          readonly added?: boolean;
        }[];
      }
    >
  >;
}

/** One table of the file: a section, or one of several elements of a section. */
export interface Element {
  readonly section: string;
  /** Empty in sections that are one table. */
  readonly name: string;
  readonly options: Options;
  readonly redacted: readonly string[];
  /** Values of the file, for the options that the API has changed. */
  readonly file: Options;
  /** The API has added all of it. */
  readonly isAdded: boolean;
  readonly isOn: boolean;
}

export async function load(signal?: AbortSignal): Promise<readonly Element[]> {
  const { sections } = await get<Answer>("/config?overrides=true", signal);
  return Object.entries(sections).flatMap(([section, { elements }]) =>
    elements.map(({ link, options, redacted, file = {}, added = false }) => ({
      section,
      options,
      file,
      isAdded: added,
      redacted: redacted ?? [],
      name: decodeURIComponent(link.href.split(`/config/${section}/`)[1] ?? ""),
      isOn: options["enabled"] !== false,
    })),
  );
}

export const isChanged = ({ file, isAdded }: Element): boolean =>
  isAdded || Object.keys(file).length > 0;

/** Forgets what the API has changed about one option, or all that it has added. */
export interface Reset {
  readonly path: string;
  readonly body: Readonly<Record<string, readonly string[]>>;
}

export function resetOf({ section, name, isAdded }: Element, option: string): Reset {
  return isAdded
    ? { path: `/config/${part(section)}`, body: { remove: [name] } }
    : { path: `/config/${part(section)}/${part(name)}`, body: { delete: [option] } };
}

export const reset = ({ path, body }: Reset): Promise<unknown> => post(path, body);

/** An option's value in words; of secrets only whether there is one. */
export function shown(value: unknown, isSecret: boolean): string {
  if (isSecret) return value === true ? "configured" : "not set";
  if (value === null || value === "") return "–";
  return typeof value === "string" ? value : JSON.stringify(value);
}
