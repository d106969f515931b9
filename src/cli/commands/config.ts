/** `config`: the sections that can change while the daemon runs, as they are in effect, and changes of them. Ours. */

import { nearestName } from "#lib/did-you-mean.ts";
import { encodeJson, parseJson } from "#lib/formats/json.ts";
import { serviceForAlias } from "#lib/service-aliases.ts";
import { type ApiClient, type JsonRecord, pathPart, record, records } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

const EVERYWHERE = { everywhere: "boolean" } as const;

export const config: Command = command({
  name: "config",
  summary: "Show the configuration in effect, and change it while the daemon runs.",
  help: `Usage: kapacitor config [show [SECTION[/NAME]]]
       kapacitor config set SECTION[/NAME] OPTION=VALUE... [-everywhere]
       kapacitor config reset SECTION[/NAME] [OPTION...] [-everywhere]

  show    Prints one section, or all that are in use, and the value in the file if it differs.
  set     Changes options at once. The change stays after a restart.
  reset   Takes changes back: of the named options, or of all.

NAME chooses an element of a section that has several. Texts need no quotes. -everywhere changes all members of a cluster.
kapacitord config prints the sections that cannot change while the daemon runs.

Examples:
  $ kapacitor config show smtp
  $ kapacitor config set smtp host=mail.example.com 'to=["ops@example.com"]'
  $ kapacitor config set -everywhere ntfy enabled=true topic=ops
  $ kapacitor config reset smtp host`,
  json: 'show: {"sections": {SECTION: {"elements": [{"link", "options", "redacted", "file", "added"}]}}}',
  changes: true,
  verbs: {
    show: { words: { each: ["text"] }, run: show },
    set: { flags: EVERYWHERE, words: { each: ["text"], rest: "text" }, run: set },
    reset: { flags: EVERYWHERE, words: { each: ["text"], rest: "text" }, run: reset },
  },
  default: "show",
});

/** One table of the file. */
interface Element {
  readonly section: string;
  /** Empty in sections that are one table. */
  readonly name: string;
  readonly options: JsonRecord;
  /** Options that are secret: their value is whether there is one. */
  readonly secret: ReadonlySet<unknown>;
  /** The file's values of the changed options. */
  readonly file: JsonRecord;
  /** The file does not have it. */
  readonly isAdded: boolean;
  /** As the API gave it. */
  readonly json: JsonRecord;
}

async function elementsOf(api: ApiClient): Promise<readonly Element[]> {
  const answer = await api.get("/config", { overrides: "true" });
  return Object.entries(record(answer["sections"])).flatMap(([section, value]) =>
    records(record(value), "elements").map((json) => {
      const href = String(record(json["link"])["href"]);
      const redacted = json["redacted"];
      return {
        section,
        json,
        options: record(json["options"]),
        name: decodeURIComponent(href.split(`/config/${section}/`)[1] ?? ""),
        secret: new Set(Array.isArray(redacted) ? redacted : []),
        file: record(json["file"] ?? {}),
        isAdded: json["added"] === true,
      };
    }),
  );
}

const placeOf = ({ section, name }: Element): string =>
  name === "" ? section : `${section}/${name}`;

/** Those of a section, or the one named. */
async function named(elements: readonly Element[], place: string): Promise<readonly Element[]> {
  const found = elements.filter((each) => placeOf(each) === place || each.section === place);
  if (found.length > 0) return found;
  const known = [...new Set(elements.map(placeOf))].join(", ");
  const [section = ""] = place.split("/");
  const { SECTIONS } = await import("#config/sections/registry.ts");
  const names = SECTIONS.map(({ name }) => name);
  if (!names.some((name) => name === section)) {
    const near = serviceForAlias(section) ?? nearestName(section, names);
    const advice = near === undefined ? `these can change: ${known}` : `did you mean ${near}?`;
    throw new Error(`there is no section ${section}; ${advice}`);
  }
  const near = elements.filter((each) => each.section === section).map(placeOf);
  if (near.length > 0) throw new Error(`there is no ${place}; did you mean ${near.join(" or ")}?`);
  const how = "write it into the configuration file, and restart the daemon";
  throw new Error(`${place} cannot change while the daemon runs: ${how}. These can: ${known}`);
}

async function one(place: string | undefined, api: ApiClient): Promise<Element> {
  if (place === undefined) throw new UsageError("Must provide a section.");
  const elements = await elementsOf(api);
  const found = await named(elements, place);
  const [first] = found.filter((each) => placeOf(each) === place || found.length === 1);
  if (first !== undefined) return first;
  throw new UsageError(`${place} has several elements: ${found.map(placeOf).join(", ")}`);
}

async function show({ rest: [place, extra] }: Flags, context: CommandContext): Promise<void> {
  if (extra !== undefined) throw new UsageError(`unexpected word ${extra}`);
  const elements = await elementsOf(context.api);
  const isOn = ({ options }: Element): boolean => options["enabled"] !== false;
  const shown =
    place === undefined
      ? elements.filter((each) => isOn(each) || isChanged(each))
      : await named(elements, place);
  const off = elements.filter((each) => !shown.includes(each)).map(placeOf);
  const lines = shown.flatMap((each, i) => [...(i === 0 ? [] : [""]), ...tableOf(each)]);
  const others = place === undefined && off.length > 0 ? ["", `Off: ${off.join(", ")}`] : [];
  const sections = Object.fromEntries(
    [...Map.groupBy(shown, ({ section }) => section)].map(([section, all]) => [
      section,
      { elements: all.map(({ json }) => json) },
    ]),
  );
  report(context, { sections }, [...lines, ...others]);
}

const isChanged = ({ file, isAdded }: Element): boolean => isAdded || Object.keys(file).length > 0;

function tableOf(element: Element): readonly string[] {
  const { options, secret, file, isAdded } = element;
  const value = (option: string, from: JsonRecord): string => {
    if (secret.has(option)) return from[option] === true ? "(set)" : "(not set)";
    return from[option] === null ? "(none)" : encodeJson(from[option]);
  };
  return [
    `[${placeOf(element)}]${isAdded ? "  # not in the file" : ""}`,
    ...Object.keys(options).map((option) => {
      const before = Object.hasOwn(file, option) ? `  # in the file: ${value(option, file)}` : "";
      return `  ${option} = ${value(option, options)}${before}`;
    }),
  ];
}

/** Throws `Error` that names the members that did not take it. */
async function change(flags: Flags, api: ApiClient, path: string, body: unknown): Promise<void> {
  if (!flags.isSet("everywhere")) return void (await api.post(path, body));
  const answer = record(await api.post(`${path}?everywhere=true`, body));
  const failed = records(answer, "failed").map((one) => `${one["member"]}: ${one["error"]}`);
  if (failed.length === 0) return;
  throw new Error(`changed, but not on all members:\n${failed.join("\n")}`);
}

async function set(flags: Flags, { api }: CommandContext): Promise<void> {
  const [place, ...words] = flags.rest;
  const element = await one(place, api);
  if (words.length === 0) throw new UsageError("Must provide OPTION=VALUE.");
  const values = words.map((word) => {
    const at = word.indexOf("=");
    if (at < 1) throw new UsageError(`${word} is not OPTION=VALUE`);
    const option = word.slice(0, at);
    return [option, readValue(element, option, word.slice(at + 1))] as const;
  });
  await change(flags, api, pathOf(element), { set: Object.fromEntries(values) });
}

/** As the option is now: a text is taken as it stands, whatever it looks like. */
function readValue(element: Element, option: string, text: string): unknown {
  const { options, secret } = element;
  if (!Object.hasOwn(options, option)) {
    throw new Error(
      `${placeOf(element)} has no option ${option}; it has ${Object.keys(options).join(", ")}`,
    );
  }
  const parsed = parseJson(text);
  if (secret.has(option) || typeof options[option] === "string") {
    return parsed.ok && typeof parsed.value === "string" ? parsed.value : text;
  }
  if (parsed.ok) return parsed.value;
  if (typeof options[option] === "boolean")
    throw new Error(`${option} is true or false, not ${text}`);
  const like = encodeJson(options[option] ?? ["a", "b"]);
  throw new Error(`${option} is written like ${like}, not ${text}`);
}

async function reset(flags: Flags, { api }: CommandContext): Promise<void> {
  const [place, ...words] = flags.rest;
  const element = await one(place, api);
  const { section, name, file, isAdded } = element;
  if (isAdded && words.length === 0) {
    await change(flags, api, `/config/${pathPart(section)}`, { remove: [name] });
    return;
  }
  const options = words.length === 0 ? Object.keys(file) : words;
  if (options.length > 0) await change(flags, api, pathOf(element), { delete: options });
}

const pathOf = ({ section, name }: Element): string =>
  `/config/${pathPart(section)}/${pathPart(name)}`;
