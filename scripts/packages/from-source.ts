/**
 * Preloaded when the package was installed from Git or `npm pack`, and so runs from source. It
 * provides what the build would add: the version and the web UI.
 *
 * An install script cannot do this, because Bun and `--ignore-scripts` run none.
 */

import { plugin } from "bun";
import { version } from "../../package.json" with { type: "json" };

Object.assign(globalThis, { BUILD_VERSION: version });

plugin({
  name: "pages",
  setup(build) {
    // Runs at the first request for the web UI.
    build.module("kapacitor:pages", async () => {
      const { pageAssets } = await import("../lib/bundle-pages.ts");
      return { exports: { default: Object.fromEntries(await pageAssets()) }, loader: "object" };
    });
  },
});
