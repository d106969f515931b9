/**
 * The daemon's lifecycle.
 *
 * If startup fails, everything opened so far is closed. Subscriptions are created in the
 * background, so that an unavailable InfluxDB does not delay the API.
 */

import { Closers } from "#lib/closers.ts";
import { errorMessage } from "#lib/errors.ts";
import { ConfigReload } from "./reload-config.ts";
import type { RunDaemon } from "./run-options.ts";
import { wire } from "./wire.ts";

export const runDaemon: RunDaemon = async (config, options) => {
  const closers = new Closers();
  const log = options.logWriter.log;
  try {
    const wired = await wire(config, options, closers);
    const { subscriptions, load, sideloads } = wired;
    const { reread, logWriter } = options;
    const settings = new ConfigReload(config, { ...wired, reread, logWriter, log });
    const ended = Promise.withResolvers<Error>();
    subscriptions.start().catch((error: unknown) => {
      log.with({ service: "influxdb" }).error("failed to link subscriptions", {
        err: errorMessage(error),
      });
    });
    const loaded = load?.run() ?? Promise.resolve();
    return {
      loaded,
      async reload() {
        await settings.run();
        try {
          await sideloads.reload();
        } catch (error) {
          log.error("failed to reload sideload sources", { err: errorMessage(error) });
        }
        await load?.run();
      },
      close: () => closers.close(),
      ended: ended.promise,
    };
  } catch (error) {
    options.startFailed(error);
    await closers.close().catch(() => {});
    throw error;
  }
};
