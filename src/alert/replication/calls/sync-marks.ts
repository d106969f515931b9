/** `sync-marks`: returns one page of history marks sorted by ID, unless both tables are equal. */

import { syncRecords } from "#cluster/calls/payloads/record-payloads.ts";
import { markRecords } from "./mark-payloads.ts";

export const syncMarks = syncRecords(21, "sync-marks", markRecords);
