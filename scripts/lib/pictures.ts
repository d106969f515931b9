/** Takes the manual's screenshots with Chromium, from the compiled binary's tour. */

import { writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { CHROMIUM, openBrowser } from "../lab/browser.ts";
import { startTour } from "../lab/tour.ts";

const FOLDER = "docs/pictures";
const WIDTH = 1280;
/** The scale factor, a compromise between sharp text and small files. */
const SCALE = 1.5;
const QUALITY = 75;

export async function takeScreenshots(binary: string): Promise<readonly string[]> {
  if (CHROMIUM === null) throw new Error("chromium is not installed");
  await using tour = await startTour({ program: [binary] });
  await using browser = await openBrowser();
  const page = await browser.newPage({ deviceScaleFactor: SCALE, colorScheme: "light" });
  const open = async (url: string, height: number): Promise<void> => {
    await page.setViewportSize({ width: WIDTH, height });
    await page.goto(url);
  };
  const press = (name: string) => page.getByRole("button", { name }).first().click();
  const paths: string[] = [];

  await open(tour.link, 650);
  await press("Fill a disk");
  await page.locator("#backup").getByText("97% full").waitFor({ timeout: 60_000 });
  paths.push(await save(page, "tour"));

  await press("Fail a site");
  await page.locator("#primary").getByText("fra-router").waitFor();
  await open(tour.serverUrl, 650);
  await page.getByText("22 alerts of 3 rules").waitFor();
  await page.getByText("1 member").waitFor();
  paths.push(await save(page, "alerts"));

  await open(`${tour.serverUrl}/#editor?id=cpu`, 810);
  await page.getByText("this rule would have fired").first().waitFor();
  await page.locator(".result [role=status]:empty").waitFor({ state: "attached" });
  paths.push(await save(page, "editor"));

  await open(`${tour.serverUrl}/#routes`, 625);
  await press("New route");
  await page.getByLabel("Matchers").fill("alertname=disk, host=~.*backup.*");
  await page.getByRole("combobox", { name: "Receiver" }).selectOption("on-call");
  await page.getByText("disk (1): team-channel → on-call").waitFor();
  paths.push(await save(page, "routes"));
  return paths;
}

/** Playwright's own image formats are several times larger. */
async function save(page: Page, name: string): Promise<string> {
  // The list does not update under the pointer, and changes are animated.
  await page.mouse.move(0, 0);
  await page.waitForTimeout(1_000);
  // A busy machine can cause this banner.
  await page.getByText("responding slowly").waitFor({ state: "hidden" });
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", {
    format: "webp",
    quality: QUALITY,
  });
  const path = `${FOLDER}/${name}.webp`;
  writeFileSync(path, Buffer.from(data, "base64"));
  return path;
}
