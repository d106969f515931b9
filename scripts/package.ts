/**
 * Builds packages for x64 and arm64 in dist/packages/, with checksums and an SBOM.
 *
 * Packages that cannot be built on this machine are listed first, and the others are still built.
 */

import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { errorMessage } from "#lib/errors.ts";
import manifest from "../package.json" with { type: "json" };
import { scriptArguments } from "./arguments.ts";
import { ARCHITECTURES, type Architecture, compile } from "./packages/binaries.ts";
import { writeChecksums, writeContents } from "./packages/contents.ts";
import { makeDeb, type PackageInput } from "./packages/deb.ts";
import { makeImage } from "./packages/image.ts";
import { makeNpm } from "./packages/npm.ts";
import { makeRpm } from "./packages/rpm.ts";
import { makeTar } from "./packages/tar.ts";
import { layOut } from "./packages/tree.ts";

const FOLDER = "dist/packages";

interface Maker {
  make(parts: PackageInput): string | Promise<string>;
  /** Required programs, and the Debian packages that provide them. */
  readonly needs: Readonly<Record<string, string>>;
}

const PACKING = { tar: "tar", gzip: "gzip" };

/** One builder for each kind of package. */
const MAKERS: Readonly<Record<string, Maker>> = {
  deb: { make: makeDeb, needs: { "dpkg-deb": "dpkg" } },
  rpm: { make: makeRpm, needs: { rpmbuild: "rpm" } },
  oci: { make: makeImage, needs: { ...PACKING, "dpkg-deb": "dpkg", "apt-get": "apt" } },
  tar: { make: makeTar, needs: PACKING },
};

const NPM = "npm";
const KINDS = [...Object.keys(MAKERS), NPM];

export interface PackageOptions {
  readonly architectures?: readonly Architecture[];
  readonly isQuick?: boolean;
  readonly folder?: string;
  /** Called as soon as each package is built or has failed. */
  readonly onDone?: (made: PackageResult) => void;
}

/** A package, or why there is none. */
export interface PackageResult {
  readonly kind: string;
  /** Set for architecture-specific packages. */
  readonly architecture?: Architecture;
  readonly path?: string;
  readonly error?: string;
}

/** Returns why this kind of package cannot be built on this machine, or `undefined`. */
export function missingFor(kind: string): string | undefined {
  const needs = Object.entries(MAKERS[kind]?.needs ?? {});
  const missing = needs.filter(([program]) => Bun.which(program) === null);
  if (missing.length === 0) return undefined;
  const [programs, packages] = [0, 1].map((i) => missing.map((one) => one[i]).join(" "));
  return `${programs} is missing; on Debian: apt install ${packages}`;
}

/** Builds the given kinds of packages. A failure does not stop the other builds. */
export async function makePackages(
  kinds: readonly string[],
  options: PackageOptions = {},
): Promise<readonly PackageResult[]> {
  const { architectures = ARCHITECTURES, isQuick = false, folder = FOLDER, onDone: said } = options;
  mkdirSync(folder, { recursive: true });
  const work = mkdtempSync(join(resolve(folder), ".work-"));
  const all: PackageResult[] = [];
  const note = async (of: PackageResult, make: () => string | Promise<string>): Promise<void> => {
    const made = await Promise.try(make).then(
      (path) => ({ ...of, path }),
      (error: unknown) => ({ ...of, error: errorMessage(error) }),
    );
    all.push(made);
    said?.(made);
  };
  try {
    if (kinds.includes(NPM)) {
      await note({ kind: NPM }, () => makeNpm(join(work, "npm"), resolve(folder)));
    }
    const native = Object.entries(MAKERS).filter(([kind]) => kinds.includes(kind));
    for (const architecture of native.length === 0 ? [] : architectures) {
      const compiled = compile(architecture, work, isQuick);
      for (const [kind, { make }] of native) {
        await note({ kind, architecture }, async () => {
          const root = join(work, `${kind}-${architecture}`);
          const { version } = manifest;
          await layOut(root, await compiled, version);
          return make({ root, architecture, version, folder: resolve(folder), isQuick });
        });
      }
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return all;
}

const sizeOf = (path: string): string =>
  `${relative(".", path)} ${(statSync(path).size / 1e6).toFixed(1)} MB`;

/** Returns the exit code, which is 1 if a requested package was not built. */
async function release(wanted: readonly string[], isQuick: boolean): Promise<number> {
  const missing = wanted.map((kind) => ({ kind, error: missingFor(kind) }));
  const left = missing.filter(({ error }) => error !== undefined);
  for (const { kind, error } of left) console.error(`${kind} is left out: ${error}`);
  const kinds = wanted.filter((kind) => !left.some((one) => one.kind === kind));
  const own = ARCHITECTURES.filter((each) => each === process.arch);
  const made = await makePackages(kinds, {
    isQuick,
    architectures: isQuick ? own : ARCHITECTURES,
    onDone: ({ kind, architecture = "", path, error }) =>
      path === undefined
        ? console.error(`${kind} ${architecture} cannot be made: ${error}`)
        : console.log(sizeOf(path)),
  });
  if (made.some(({ path }) => path !== undefined)) {
    for (const write of [writeContents, writeChecksums]) console.log(sizeOf(write(FOLDER)));
  }
  return left.length > 0 || made.some(({ error }) => error !== undefined) ? 1 : 0;
}

if (import.meta.main) {
  const { flags, rest } = scriptArguments({
    name: "package",
    description: `Makes packages in ${FOLDER}/ for x64 and arm64.`,
    arguments: {
      "--quick": "packs a quick build, fast instead of small, and for this processor only",
      [`[${KINDS.join("|")}|all]`]: "which; default all",
    },
  });
  const unknown = rest.find((kind) => kind !== "all" && !KINDS.includes(kind));
  if (unknown !== undefined) {
    console.error(`unknown kind of package ${unknown}; expected ${KINDS.join(", ")} or all`);
    process.exit(2);
  }
  const wanted = rest.length === 0 || rest.includes("all") ? KINDS : rest;
  process.exitCode = await release(wanted, flags.has("--quick"));
}
