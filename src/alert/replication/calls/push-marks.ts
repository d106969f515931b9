/** `push-marks`: replicates changed history marks. */

import { pushRecords } from "#cluster/calls/payloads/record-payloads.ts";
import { markRecords } from "./mark-payloads.ts";

export const pushMarks = pushRecords(20, "push-marks", markRecords);
