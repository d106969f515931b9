/** Installations from the Git URL and from `npm pack`, outside of the checkout. They have the last commit. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { run } from "#scripts/packages/run.ts";
import { printed } from "#test/docs/installs.ts";
import manifest from "../../package.json" with { type: "json" };
import { mainJob } from "./main-job.ts";

describe.skipIf(browserMissing() !== undefined)("the complete product is installed by", () => {
  const work = mkdtempSync(join(tmpdir(), "kapacitor-source-"));
  const clone = join(work, "clone");
  const tarball = join(work, `kapacitor-${manifest.version}.tgz`);

  beforeAll(() => {
    run(["git", "clone", "--quiet", resolve("."), clone]);
    run([...printed("npm pack").split(" "), "--silent", "--pack-destination", work], {
      cwd: clone,
    });
  });
  afterAll(() => rmSync(work, { recursive: true, force: true }));

  /** The editor has the most libraries, and loads them lazily. */
  async function opensEditor(client, url) {
    const browser = await openBrowser();
    try {
      const { page, faults } = await openPage(browser, url);
      await page.goto(/http\S+/.exec(await client("sign-in"))[0]);
      await page.getByLabel("Username").fill("eva");
      await page.getByLabel("Password").fill("long-enough");
      await page.getByRole("button", { name: "Create administrator" }).click();
      await page.locator(".who summary").getByText("eva").waitFor();
      await page.goto(`${url}/#editor?id=cpu`);
      await page.locator(".cm-editor").getByText("installed").waitFor();
      // The editor starts a backtest, for which this server has no InfluxDB.
      expect(faults.filter((fault) => !fault.endsWith("/backtests"))).toEqual([]);
    } finally {
      await browser.close();
    }
  }

  test.each([
    ["npm from a Git URL", ["npm", "install", "-g", "--prefix=.", `git+file://${clone}`], "bin"],
    ["npm from a packed tarball", ["npm", "install", "-g", "--prefix=.", tarball], "bin"],
    ["Bun from a packed tarball", [process.execPath, "add", tarball], "node_modules/.bin"],
  ])("%s", async (title, command, bin) => {
    const cwd = join(work, title.replaceAll(" ", "-"));
    mkdirSync(cwd);
    writeFileSync(join(cwd, "package.json"), "{}");
    run(command, { cwd });
    const installed = { bin: join(cwd, bin), folder: join(cwd, "job"), also: opensEditor };
    expect(await mainJob(installed)).toBe("CRITICAL");
  });
});
