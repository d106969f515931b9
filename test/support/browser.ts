/** A real Chromium that opens nothing by itself, and a page that keeps what went wrong in it. */

import { readFileSync } from "node:fs";
import { type Browser, chromium, type Page } from "playwright-core";
import { missingProgram } from "./real-server.ts";

const FLAGS = [
  "--disable-gpu",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** The shell has the same engine without the browser around it, and the tests take little more than half the time. */
export const CHROMIUM = Bun.which("chromium-headless-shell") ?? Bun.which("chromium");

/** The reason why tests with a browser cannot run here, or `undefined`. */
export function browserMissing(): string | undefined {
  return CHROMIUM === null ? missingProgram("chromium") : undefined;
}

/** The font size of people who need letters twice as large; widths in `em` know it. */
export const LARGE_FONT = "--blink-settings=defaultFontSize=32";

export function openBrowser(...flags: readonly string[]): Promise<Browser> {
  return chromium.launch({ executablePath: CHROMIUM ?? "", args: [...FLAGS, ...flags] });
}

export interface Watched {
  readonly page: Page;
  /** Errors of scripts, of the console, and requests to anywhere else. */
  readonly faults: string[];
}

/** `origin`: the only server that the page may ask. */
export async function openPage(
  browser: Browser,
  origin: string,
  options: Parameters<Browser["newPage"]>[0] = {},
): Promise<Watched> {
  const page = await browser.newPage(options);
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (message) => {
    if (message.type() === "error") faults.push(`${message.text()} ${message.location().url}`);
  });
  page.on("request", (request) => {
    if (!request.url().startsWith(`${origin}/`)) faults.push(`asked ${request.url()}`);
  });
  return { page, faults };
}

const AXE = "axe-core/axe.min.js";

interface Violation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string }[];
}

/** Serious faults that keep people with disabilities from using the page as it is now. */
export async function barriers(page: Page): Promise<readonly string[]> {
  const isThere = await page.evaluate("typeof axe === 'object'");
  if (isThere !== true) {
    await page.evaluate(readFileSync(Bun.resolveSync(AXE, import.meta.dir), "utf8"));
  }
  const found = (await page.evaluate(
    "axe.run().then(({ violations }) => violations)",
  )) as readonly Violation[];
  return found
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join("\n")}`);
}
