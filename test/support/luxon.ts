/** Luxon for oracles and mocks, with a cache of time zone offsets, which it is slow to compute. */

import { IANAZone } from "luxon";

export { DateTime, Duration } from "luxon";

const DAY_MS = 86_400_000;
const exactOffset = IANAZone.prototype.offset;
const offsets = new Map();

function offsetAtStartOf(zone, day) {
  return offsets.getOrInsertComputed(`${zone.name} ${day}`, () =>
    exactOffset.call(zone, day * DAY_MS),
  );
}

// No zone changes its offset twice within a day.
IANAZone.prototype.offset = function (ms) {
  const day = Math.floor(ms / DAY_MS);
  const offset = offsetAtStartOf(this, day);
  return offset === offsetAtStartOf(this, day + 1) ? offset : exactOffset.call(this, ms);
};
