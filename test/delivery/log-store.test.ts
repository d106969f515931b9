/** Retries of the notification log's writes. */

import { expect, spyOn, test } from "bun:test";
import { DISK_RETRY_MS } from "#alert/limits.ts";
import { HandlerLog } from "#delivery/log/handler-log.ts";
import { notificationLog } from "#delivery/log/log-rows.ts";
import { LogStore } from "#delivery/log/log-store.ts";
import { LogRecord } from "#delivery/log/record.ts";
import { VirtualClock } from "#lib/clock.ts";
import { MemoryDatabase, quiet } from "../alert/support.ts";

test("a failed commit is retried with the last write of each row that no later commit has", async () => {
  const [clock, database] = [new VirtualClock(), new MemoryDatabase()];
  const store = new LogStore({ clock, database, log: { error() {} }, isShared: () => false });
  const log = new HandlerLog("t", "h");
  const [recreated, replaced, removed] = ["a", "b", "c"].map((id) => new LogRecord(log, id));
  const save = (record, ackBy) => store.save(Object.assign(record, { ackBy }), "soon");
  for (const record of [recreated, replaced, removed]) save(record, "first");
  store.write();

  spyOn(database, "commit").mockRejectedValueOnce(new Error("disk full"));
  store.remove(recreated);
  store.remove(removed);
  save(recreated, "second");
  save(replaced, "second");
  store.write();
  save(replaced, "third");
  store.write();
  await quiet();
  clock.advance(DISK_RETRY_MS);

  const rows = database.table(notificationLog).entries();
  expect(rows.map(([, row]) => row.ackBy)).toEqual(["second", "third"]);
});
