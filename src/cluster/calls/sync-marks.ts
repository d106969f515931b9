/** `sync-marks`: returns one page of history marks sorted by ID, unless both tables are equal. */

import { markRecords } from "./payloads/mark-payloads.ts";
import { syncRecords } from "./payloads/record-payloads.ts";

export const syncMarks = syncRecords(21, "sync-marks", markRecords);
