/**
 * The settings that a new installation should have. They cannot be the built-in defaults, because an
 * upgrade must not change behaviour. The key `defaults` implies them.
 */

/** The TOML lines of each section. */
type Sections = Readonly<Record<string, string>>;

const SINCE_1_4: Sections = {
  alert: `  # In a cluster, each rule runs on three members. More members spread the rules, but each still receives every point.
  task-redundancy = 3
  # Emails have subjects such as "Critical: DiskFull on 2 hosts in prod".
  subject-style = "summary"
  # Once there are routes, all alerts go through them instead of to global receivers, including health alerts.
  route-topics = ["*"]
`,
};

/** The settings that each value of `defaults` adds to those before it. Released entries never change. */
const ADDED: readonly (readonly [defaults: string, sections: Sections])[] = [
  ["1.4", SINCE_1_4],
  ["1.5", {}],
  ["1.6", {}],
  ["1.7", {}],
  ["1.8", {}],
  ["1.9", {}],
  ["1.10", {}],
];

/** Returns the settings that a value of `defaults` implies. */
export function impliedSettings(defaults: unknown): Sections {
  const implied: Record<string, string> = {};
  const count = ADDED.findIndex(([value]) => value === defaults) + 1;
  for (const [, sections] of ADDED.slice(0, count)) {
    for (const [name, lines] of Object.entries(sections))
      implied[name] = (implied[name] ?? "") + lines;
  }
  return implied;
}

/** The value that `init` writes. */
export const LATEST_DEFAULTS = ADDED.at(-1)?.[0];

export const RECOMMENDED: Sections = impliedSettings(LATEST_DEFAULTS);

/** Returns these sections as TOML. */
export function sectionsText(sections: Sections): string {
  return Object.entries(sections)
    .map(([name, lines]) => `\n[${name}]\n${lines}`)
    .join("");
}
