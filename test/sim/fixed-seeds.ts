/** Seeds that once failed, each with the behaviour that it checks. They run with every batch. */

import type { Theme } from "./faults/plan.ts";

export const FIXED_SEEDS: readonly (readonly [Theme, number, string])[] = [
  [
    "alerts",
    16,
    "an old completion from a log sync does not make an owner forget that another one is sending",
  ],
  ["alerts", 65, "a connection that comes up before its member is in the view is remembered"],
  ["alerts", 66, "no send starts between the peer messages of one batch"],
  ["alerts", 92, "an older event that arrives late does not make a handler drop the newer one"],
  ["alerts", 181, "a joining member accepts events only after it knows the cluster's handlers"],
  ["alerts", 207, "after its own send, a backup owner leaves the next event to the first owner"],
  ["alerts", 246, "a new owner learns of completions that are older than its last log sync"],
  ["alerts", 297, "a removed member's sends are not aborted ten seconds after its handover"],
  [
    "alerts",
    885,
    "an add that waited for a removal does not continue in the removed member's new cluster",
  ],
  [
    "alerts",
    910,
    "a message about an older event does not make an owner forget that another one is sending the next",
  ],
  ["alerts", 968, "a connection that a removal closed is not reused after the member returns"],
  ["alerts", 895, "a sole owner's completions stay in the cluster when it leaves"],
  ["alerts", 1055, "a former stand-in does not repeat what the returned owner is sending"],
  [
    "alerts",
    1235,
    "batches that fail together count as one failure, so peer messages are not delayed",
  ],
  [
    "alerts",
    1395,
    "a network cut that begins just before a HOLD is not considered longer than it is",
  ],
  [
    "alerts",
    2434,
    "an event that was dropped for one producer is not lost when the lead producer raises it",
  ],
  [
    "alerts",
    3210,
    "a backlog from a member's standalone period is not sent after the cluster's newer notifications",
  ],
  [
    "alerts",
    3920,
    "a member whose removal fails does not drop events that only their producers have",
  ],
  [
    "alerts",
    4657,
    "a delayed removal is not recorded in the new cluster that its member has started meanwhile",
  ],
  ["membership", 75, "a hint on a standalone member does not wait forever"],
  [
    "alerts",
    1419,
    "the last member to leave does not send at once on startup if others have returned",
  ],
  ["alerts", 3838, "a temporarily rejected HOLD is resent before the next owner's wait ends"],
  ["alerts", 4566, "temporarily rejected HOLDs are resent before the next periodic HOLD"],
  [
    "alerts",
    1078,
    "an owner that learns of a failure after it has given up the event does not wait for the failed owner",
  ],
  [
    "alerts",
    1261,
    "a send is not started and cancelled at once when its completion is already known",
  ],
  ["alerts", 3793, "an event that is sent before it is forwarded still reaches the second owner"],
  [
    "alerts",
    3458,
    "a producer that has heard from the owner again does not act as if there were none",
  ],
  ["alerts", 1027, "an event is not dropped when all of its owners are being removed at once"],
  ["alerts", 1055, "an owner that learns of completions late does not consider the holder stuck"],
  [
    "alerts",
    994,
    "an old completion from a log sync does not end the backoff of a failing endpoint",
  ],
  ["alerts", 1266, "a stand-in that only one member has called on learns what was sent"],
  ["alerts", 1904, "a member that was away while a notification was sent does not have it resent"],
  ["alerts", 2594, "a resend that hangs is not repeated if the handler was notified meanwhile"],
  [
    "alerts",
    2345,
    "a producer does not act for an owner whose connection was lost only a moment ago",
  ],
  [
    "zones",
    554,
    "a HOLD from before the first owner's death does not make its stand-in keep sending after it returns",
  ],
  [
    "membership",
    38641,
    "a delayed removal is not recorded by a member that has been removed meanwhile",
  ],
  [
    "membership",
    47400,
    "a previous incarnation does not prevent a member from starting from an older disk",
  ],
  [
    "membership",
    5149,
    "a partly healed partition heals fully, because the members that dial change over time",
  ],
  [
    "zones",
    86,
    "a higher level with the same timestamp is not mistaken for a crossed request and repeated",
  ],
];
