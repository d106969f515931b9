/** `push-silences`: replicates changed silences. */

import { pushRecords } from "./payloads/record-payloads.ts";
import { silenceRecords } from "./payloads/silence-payloads.ts";

export const pushSilences = pushRecords(13, "push-silences", silenceRecords);
