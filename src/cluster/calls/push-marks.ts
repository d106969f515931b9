/** `push-marks`: replicates changed history marks. */

import { markRecords } from "./payloads/mark-payloads.ts";
import { pushRecords } from "./payloads/record-payloads.ts";

export const pushMarks = pushRecords(20, "push-marks", markRecords);
