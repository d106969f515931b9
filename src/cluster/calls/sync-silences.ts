/** `sync-silences`: returns one page of silences sorted by ID, unless both tables are equal. */

import { syncRecords } from "./payloads/record-payloads.ts";
import { silenceRecords } from "./payloads/silence-payloads.ts";

export const syncSilences = syncRecords(17, "sync-silences", silenceRecords);
