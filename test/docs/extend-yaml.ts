/** Adds a page's excerpt to a YAML file, as a reader would. Usage: `bun extend-yaml.ts EXCERPT FILE`. */

/** In an excerpt, stands for the lines that the file already has. */
export const EXISTING_LINES = "# …\n";

const sectionsOf = (text: string): readonly string[] => text.split(/^(?=\w)/m);
const keyOf = (section: string): string => section.slice(0, section.indexOf(":"));

/** Appends what follows the last `# …` of each top-level key to that key's lines in the file. */
export function extendYaml(file: string, excerpt: string): string {
  const added = new Map(
    sectionsOf(excerpt).map((section) => [keyOf(section), section.split(EXISTING_LINES).at(-1)]),
  );
  return sectionsOf(file)
    .map((section) => section + (added.get(keyOf(section)) ?? ""))
    .join("");
}

if (import.meta.main) {
  const [excerpt, file] = process.argv.slice(2).map((path) => Bun.file(path));
  await Bun.write(file, extendYaml(await file.text(), await excerpt.text()));
}
