import { expect, test } from "bun:test";
import { SenderBacklogs } from "#engine/overload/sender-backlogs.ts";
import { logTo } from "#lib/log.ts";
import { point } from "#test/support/points.ts";

test("the watermark of a measurement follows the host that is furthest behind", () => {
  let second = 0;
  const monoMs = () => second * 1_000;
  const clock = { monoMs, now: () => ({ ms: monoMs(), ns: 0 }), after: () => () => {} };
  const backlogs = new SenderBacklogs({ clock, log: logTo(() => {}), fellBehind() {} });
  const write = (host, time) => backlogs.recordWrite([point("m", { host }, { v: 1 }, time)], host);
  const watermark = () => {
    backlogs.refresh();
    return backlogs.watermarkMs(["m"], point("m", {}, { v: 1 }, 0).series) / 1_000;
  };
  for (; second <= 10; second++) {
    for (const host of "ab") write(host, second);
    backlogs.refresh();
  }
  second = 30;
  expect(watermark()).toBe(10);
  write("a", 30);
  write("b", 20);
  second++;
  expect(watermark()).toBe(20);
});
