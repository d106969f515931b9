/** The first minute of `kapacitor tour` in Chromium. `test/e2e/tour.test.ts` has the rest. */

import { expect, test } from "bun:test";
import { accessibilityViolations, browserMissing, openBrowser } from "#scripts/lab/browser.ts";
import { HANG_MS } from "#scripts/lab/time-limits.ts";
import { startTour } from "#scripts/lab/tour.ts";
import { screenshots } from "./screenshots.ts";

test.skipIf(browserMissing() !== undefined)(
  "a full disk pages the person on call, and acknowledging on the phone spares the backup",
  async () => {
    await using tour = await startTour();
    await using browser = await openBrowser();
    const page = await (await browser.newContext()).newPage();
    page.setDefaultTimeout(HANG_MS);
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(error.message));
    page.on("console", (message) => faults.push(message.text()));
    const pushes = (phone: string) => page.locator(`#${phone} article`);

    await page.goto(tour.link);
    await page.getByRole("button", { name: "Fill a disk" }).click();
    const push = pushes("primary").filter({ hasText: "ams-db1:/data is 97% full" });
    await push.getByRole("button", { name: "Acknowledge" }).click();
    await push.getByText("Acknowledged.").waitFor();

    // This later alert escalates after the disk's would have.
    await page.getByRole("button", { name: "Fail the nightly job" }).click();

    const [tab] = await Promise.all([
      page.context().waitForEvent("page"),
      push.getByRole("link", { name: "Open" }).click(),
    ]);
    await tab.getByText("Anna").first().waitFor();
    expect(tab.url()).toStartWith(`${tour.serverUrl}/ack/`);
    await tab.goto(`${tour.serverUrl}/#editor?id=cpu`);
    await tab.getByText("this rule would have fired").first().waitFor();
    await tab.close();

    await pushes("backup").filter({ hasText: "nightly-backup" }).waitFor();
    expect(await pushes("backup").locator("h3").allInnerTexts()).toEqual(["Critical: JobFailed"]);
    expect(await pushes("primary").count()).toBe(2);
    expect(faults).toEqual([]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await screenshots(page, "tour");
    await page.setViewportSize({ width: 360, height: 740 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  },
);
