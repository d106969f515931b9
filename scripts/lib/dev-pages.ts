/** Loaded before a daemon that runs from source: gives it the web pages, bundled anew when one of their files changes. */

import { watch } from "node:fs";
import { plugin } from "bun";
import { bundlePages } from "./bundle-pages.ts";

const FOLDER = "src/ui";
/** Its own: a build may run meanwhile. */
const OUT = ".cache/ui-dev";
/** Editors write a file in several steps, ms. */
const REST_MS = 100;

/** The daemon holds this very object. */
const files: Record<string, string> = {};

async function bundle(): Promise<void> {
  try {
    const made = Object.fromEntries(await bundlePages(OUT));
    for (const name of Object.keys(files)) delete files[name];
    Object.assign(files, made);
  } catch (error) {
    console.error(String(error));
  }
}

await bundle();
let timer: ReturnType<typeof setTimeout> | undefined;
watch(FOLDER, { recursive: true }, () => {
  clearTimeout(timer);
  timer = setTimeout(() => void bundle(), REST_MS);
}).unref();

plugin({
  name: "pages",
  setup(build) {
    build.module("kapacitor:pages", () => ({ exports: { default: files }, loader: "object" }));
  },
});
