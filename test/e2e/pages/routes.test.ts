/** Follows alerts to their routes and to the alert that inhibits them, in Chromium. */

import { expect, test } from "bun:test";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { mustRun } from "#scripts/lab/lab.ts";
import { openUiFixture } from "./fixture.ts";

test.skipIf(browserMissing() !== undefined)(
  "the pages explain inhibited and discarded alerts, and test labels against the routes",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-routes-"));
    const { browser, close, daemon, receiver } = await openUiFixture(directory);
    await using _ = { [Symbol.asyncDispose]: close };
    const file = join(directory, "alertmanager.yml");
    writeFileSync(
      file,
      `route:
  receiver: ops
  routes: [{matchers: [alertname = Down], receiver: nobody}]
inhibit_rules: [{source_match: {alertname: Down}, target_match: {alertname: Slow}}]
receivers: [{name: nobody}, {name: ops, webhook_configs: [{url: "${receiver.url}"}]}]
`,
    );
    mustRun("kapacitor", "-url", daemon.url, "apply", file);
    for (const alertname of ["Down", "Slow"]) {
      const labels = { alertname, severity: "critical" };
      const body = JSON.stringify([{ labels, annotations: { summary: `db is ${alertname}` } }]);
      await fetch(`${daemon.url}/api/v2/alerts`, { method: "POST", body });
    }

    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/`);
    await page.getByText("discarded by a route").waitFor();
    expect(await page.getByText("handler was added").count()).toBe(0);
    await page.getByRole("link", { name: "db is Slow", exact: true }).click();
    await page.getByRole("link", { name: "Down", exact: true }).click();
    await page.getByText("its receiver has no integrations").first().waitFor();

    await page.getByRole("link", { name: "Show routes" }).click();
    const selected = page.getByRole("listitem").filter({ hasText: "selected" });
    await selected.filter({ hasText: "nobody (sends nothing)" }).waitFor();
    await page.getByLabel("Labels of an alert").fill('{alertname="Slow"}');
    await page.getByRole("button", { name: "Test routes" }).click();
    await selected.filter({ hasText: "ops (webhook)" }).waitFor();
    await page.getByText('Fails alertname="Down"').waitFor();
    await page.getByText("The inhibition rule is on line 4").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.goto(`${daemon.url}/#handlers`);
    await page.getByRole("button", { name: "Send test to ops" }).click();
    await page.getByText("Test sent to webhook.").waitFor();
    expect(faults).toEqual([]);
  },
);
