/** Opens pages in a real Chromium and records their errors. */

import { readFileSync } from "node:fs";
import { type Browser, chromium, type Page } from "playwright-core";
import { isOperatorOf } from "./operator.ts";
import { missingProgram } from "./real-server.ts";

const FLAGS = [
  "--disable-gpu",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** The headless shell has the same engine and runs the tests in about half the time. */
export const CHROMIUM = Bun.which("chromium-headless-shell") ?? Bun.which("chromium");

/** The reason why tests with a browser cannot run here, or `undefined`. */
export function browserMissing(): string | undefined {
  return CHROMIUM === null ? missingProgram("chromium") : undefined;
}

/** Doubles the default font size, which also affects widths in `em`. */
export const LARGE_FONT = "--blink-settings=defaultFontSize=32";

export function openBrowser(...flags: readonly string[]): Promise<Browser> {
  return chromium.launch({ executablePath: CHROMIUM ?? "", args: [...FLAGS, ...flags] });
}

export interface Watched {
  readonly page: Page;
  /** Script errors, console errors, and requests to other origins. */
  readonly faults: string[];
}

/** `origin` is the only server that the page may contact. */
export async function openPage(
  browser: Browser,
  origin: string,
  options: Parameters<Browser["newPage"]>[0] = {},
): Promise<Watched> {
  const page = await browser.newPage(options);
  if (isOperatorOf(origin)) await signIn(page, origin);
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

/** Gives the page a session of the server's owner, as a sign-in link does. */
export async function signIn(page: Page, origin: string): Promise<void> {
  const post = (path: string, body: string | null): Promise<Response> =>
    fetch(`${origin}/kapacitor/v1/${path}`, { method: "POST", body });
  const { headers } = await post(
    "owner-sessions",
    await (await post("sessions/links", null)).text(),
  );
  const cookies = headers.getSetCookie().map((text) => Bun.Cookie.parse(text));
  await page.context().addCookies(cookies.map(({ name, value }) => ({ name, value, url: origin })));
}

const AXE = "axe-core/axe.min.js";

interface Violation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string }[];
}

/** Returns the page's serious accessibility violations. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  // Cached data is dimmed on purpose, until the current data arrives.
  await page.locator("body.cached").waitFor({ state: "detached" });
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
