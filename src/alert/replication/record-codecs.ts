/**
 * Replication settings for history marks, which any member can write even while others
 * are down.
 */

import type { RecordCodec } from "#cluster/replication/record-replication.ts";
import { type MarkChange, markInOurTime } from "../history/mark.ts";
import { markRecords } from "./calls/mark-payloads.ts";
import { pushMarks } from "./calls/push-marks.ts";
import { syncMarks } from "./calls/sync-marks.ts";

export const MARKS: RecordCodec<MarkChange> = {
  name: "mark",
  push: pushMarks,
  sync: syncMarks,
  records: markRecords,
  toLocalClock: ({ mark, isRemoved }, ahead) => ({ mark: markInOurTime(mark, ahead), isRemoved }),
  // A mark has only two versions: created and removed.
  versionOf: ({ isRemoved }) => ({ counter: isRemoved ? 1 : 0, member: "" }),
};
