/** A server that is restored without its configuration file names the settings that it lacks. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, mustRun } from "#scripts/lab/lab.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-restored-settings-"));
const backup = join(scratch, "kapacitor.backup");
const ROUTED = '[alert]\nroute-topics = ["*"]';
const CHANGE = "[alert] route-topics = []";

async function withServer(name: string, sections: string, use: (daemon: LoneDaemon) => unknown) {
  const daemon = await startLone({ directory: join(scratch, name), sections });
  try {
    await use(daemon);
  } finally {
    await daemon.close();
  }
}

const doctor = ({ url }: LoneDaemon): string =>
  Bun.spawnSync([BINARY, "-url", url, "doctor"]).stdout.toString().replace(/\s+/g, " ");
const restore = (name: string) =>
  mustRun("kapacitor", "restore", "-data-dir", join(scratch, name), backup);

beforeAll(() =>
  withServer("first", ROUTED, ({ url }) => mustRun("kapacitor", "-url", url, "backup", backup)),
);
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

test("the start and doctor name a missing setting, until it has been corrected", async () => {
  restore("lacking");
  await withServer("lacking", "", async (daemon) => {
    expect(daemon.log()).toContain(CHANGE);
    await daemon.restart();
    expect(doctor(daemon)).toContain(CHANGE);
  });
  await withServer("lacking", ROUTED, (daemon) => expect(doctor(daemon)).not.toContain(CHANGE));
  await withServer("lacking", "", (daemon) => expect(doctor(daemon)).not.toContain(CHANGE));
});

test("a backup that is copied into place is compared too, until the next backup", async () => {
  mkdirSync(join(scratch, "copied"));
  copyFileSync(backup, join(scratch, "copied/kapacitor.db"));
  await withServer("copied", "", (daemon) => {
    expect(doctor(daemon)).toContain(CHANGE);
    mustRun("kapacitor", "-url", daemon.url, "backup", join(scratch, "second.backup"));
    expect(doctor(daemon)).not.toContain(CHANGE);
  });
});

test("the server that took the backup can change its settings", () =>
  withServer("first", "", (daemon) => expect(doctor(daemon)).not.toContain(CHANGE)));
