/**
 * Builds the one binary: dist/kapacitor, with kapacitord and kapacitorctl as links to it.
 *
 * The web pages are bundled first and go in as packed files. Bytecode and source maps are in, minification is out (it breaks
 * Elysia, which reads its handlers' source text). Code that only some roles or handlers use is in chunks of its own. The
 * functions that a start of the daemon runs stand together (`start.order`), so that less of the file is read. The program reads no
 * `.env` and no `bunfig.toml` of the working directory. The output is the same for the same sources.
 */

import { existsSync, rmSync, statSync, symlinkSync } from "node:fs";
import manifest from "../package.json" with { type: "json" };
import { scriptArguments } from "./arguments.ts";
import { bundlePages, pagesPlugin } from "./lib/bundle-pages.ts";
import { ORDER_PATH, recordStart } from "./lib/record-start.ts";

/** The factor by which code is compiled later than usual until the program changes it (src/cli/process/jit-policy.ts). */
const JIT_POLICY = 50;

export interface BuildResult {
  readonly path: string;
  readonly bytes: number;
}

export interface BuildOptions {
  /** Without links beside it. */
  readonly outfile?: string;
  /** Another runtime than the one that builds, such as that of another processor. */
  readonly runtime?: { readonly target: Bun.Build.CompileTarget; readonly path: string };
  /** Source maps let stack traces name lines of the sources; they are a sixth of what a package holds of ours. */
  readonly sourcemap?: "inline" | "none";
}

/** Compiles the binary, by default into `dist/`; throws with the compiler's messages when it fails. */
export async function build(options: BuildOptions = {}): Promise<BuildResult> {
  const { outfile = "dist/kapacitor", runtime, sourcemap = "inline" } = options;
  const result = await Bun.build({
    ...PROGRAM,
    bytecode: true,
    sourcemap,
    plugins: [pagesPlugin(await bundlePages())],
    define: { ...constants(), BUILD_STANDALONE: "true" },
    compile: {
      outfile,
      ...(runtime === undefined ? {} : { target: runtime.target, executablePath: runtime.path }),
      bytecodeOrder: existsSync(ORDER_PATH) ? ORDER_PATH : false,
      jitPolicy: JIT_POLICY,
      autoloadDotenv: false,
      autoloadBunfig: false,
      autoloadTsconfig: false,
      autoloadPackageJson: false,
      execArgv: ["--max-http-header-size=1048576"],
    },
  });
  // The program has them inside.
  for (const map of new Bun.Glob("dist/*.map").scanSync()) rmSync(map);
  if (!result.success) throw new Error(result.logs.map(String).join("\n"));
  if (options.outfile !== undefined) return { path: outfile, bytes: statSync(outfile).size };
  for (const link of ["dist/kapacitord", "dist/kapacitorctl"]) {
    if (existsSync(link)) rmSync(link);
    symlinkSync("kapacitor", link);
  }
  return { path: "dist/kapacitor", bytes: statSync("dist/kapacitor").size };
}

/** The same code without a runtime: `main.js` and its chunks in a folder. */
export async function bundle(outdir: string): Promise<void> {
  const result = await Bun.build({
    ...PROGRAM,
    plugins: [pagesPlugin(await bundlePages())],
    outdir,
    define: constants(),
  });
  if (!result.success) throw new Error(result.logs.map(String).join("\n"));
}

const PROGRAM: Pick<Bun.BuildConfig, "entrypoints" | "target" | "format" | "splitting"> = {
  entrypoints: ["src/main.ts"],
  target: "bun",
  format: "esm",
  splitting: true,
};

function constants(): Record<string, string> {
  return {
    BUILD_VERSION: JSON.stringify(manifest.version),
    BUILD_COMMIT: JSON.stringify(commit()),
    BUILD_BUNDLED: "true",
    "process.env.NODE_ENV": '"production"',
  };
}

function commit(): string {
  const git = Bun.spawnSync(["git", "rev-parse", "--short=12", "HEAD"], { stderr: "ignore" });
  return git.success ? git.stdout.toString().trim() : "unknown";
}

if (import.meta.main) {
  const { flags } = scriptArguments({
    name: "build",
    does: "Builds dist/kapacitor.",
    arguments: {
      "--record": `renews the list of functions that a start runs (${ORDER_PATH}); builds twice`,
      "--pictures": "then renews the pictures of web pages in docs/pictures/, with Chromium",
    },
  });
  if (flags.has("--record")) await recordStart((await build()).path);
  const built = await build();
  console.log(`${built.path} ${(built.bytes / 1e6).toFixed(1)} MB`);
  if (flags.has("--pictures")) {
    const { takePictures } = await import("./lib/pictures.ts");
    console.log((await takePictures()).join("\n"));
  }
}
