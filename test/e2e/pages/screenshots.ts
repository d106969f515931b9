import { join } from "node:path";
import type { Page } from "playwright-core";

/** Set it to a directory to get screenshots. */
const SCREENSHOTS = process.env["SCREENSHOTS"];

/** Saves the page for a phone and a desktop, dark and light. */
export async function screenshots(page: Page, name: string) {
  if (!SCREENSHOTS) return;
  for (const width of [360, 1440]) {
    for (const colorScheme of ["dark", "light"]) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme });
      await page.screenshot({
        path: join(SCREENSHOTS, `${name}-${width}-${colorScheme}.png`),
        caret: "initial",
      });
    }
  }
}
