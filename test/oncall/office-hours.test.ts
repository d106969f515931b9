/**
 * Hours that are proposed to a rule: when they are, on whose clocks they count, and how many alerts
 * are left.
 */

import { expect, test } from "bun:test";
import { officeHoursFor } from "#oncall/report/office-hours.ts";

const HOUR = 3_600_000;
/** 01:00 in Berlin, in winter. */
const NIGHT = Date.parse("2027-01-12T00:00:00Z");

/** Alerts that began so many hours after that and lasted for one, by themselves. */
const alone = (...hours: readonly number[]) =>
  hours.map((hour) => ({ beganMs: NIGHT + hour * HOUR, overMs: NIGHT + (hour + 1) * HOUR }));

const proposed = (wakes: Parameters<typeof officeHoursFor>[0], zone = "Europe/Berlin") =>
  officeHoursFor(wakes, zone);

test("alerts of the day are left, on the clocks of people", () => {
  expect(proposed(alone(0, 1, 25, 12))).toEqual({ leaves: 1, idle: 4 });
  // A day in Sydney, which is eleven hours ahead, but for the last one.
  expect(proposed(alone(13, 14, 15, 22), "Australia/Sydney")).toMatchObject({ leaves: 1 });
  // 08:00 in Berlin is at 07:00 UTC in winter, and at 06:00 in summer.
  const summer = (Date.parse("2027-07-12T00:00:00Z") - NIGHT) / HOUR;
  expect(proposed(alone(0, 1, 6, summer + 5))).toMatchObject({ leaves: 0 });
  expect(proposed(alone(0, 1, 7, summer + 6))).toMatchObject({ leaves: 2 });
});

test("nothing is proposed where somebody was needed at night, or alerts come by day", () => {
  const taken = (hour: number) =>
    alone(0, 24).map((wake) => ({
      ...wake,
      holder: { who: "anna", comment: "", atMs: NIGHT + hour * HOUR },
    }));
  expect(proposed(taken(0))).toBeUndefined();
  // Somebody was woken, and left it for the morning.
  expect(proposed(taken(8))).toMatchObject({ leaves: 0, idle: 2 });
  expect(proposed(alone(10, 11, 0))).toBeUndefined();
  expect(proposed(alone(0))).toBeUndefined();
  expect(proposed([{ beganMs: NIGHT }, { beganMs: NIGHT }])).toBeUndefined();
});
