/**
 * All RPC calls, ordered by number. Append only: the numbers are part of the wire protocol and must
 * never be reused.
 */

import type { Call } from "../rpc/define-call.ts";
import { announceInline } from "./announce-inline.ts";
import { askTasks } from "./ask-tasks.ts";
import { changeSettings } from "./change-settings.ts";
import { checkMembers } from "./check-members.ts";
import { deliverAlerts } from "./deliver-alerts.ts";
import { digestTopics } from "./digest-topics.ts";
import { handOver } from "./hand-over.ts";
import { joinOffer } from "./join-offer.ts";
import { memberFacts } from "./member-facts.ts";
import { probeOwner } from "./probe-owner.ts";
import { pullCompletions } from "./pull-completions.ts";
import { pushHandlers } from "./push-handlers.ts";
import { pushMarks } from "./push-marks.ts";
import { pushShared } from "./push-shared.ts";
import { pushSilences } from "./push-silences.ts";
import { pushTasks } from "./push-tasks.ts";
import { readHistory } from "./read-history.ts";
import { readTopics } from "./read-topics.ts";
import { removeMember } from "./remove-member.ts";
import { reportTroubles } from "./report-troubles.ts";
import { shareTimes } from "./share-times.ts";
import { syncHandlers } from "./sync-handlers.ts";
import { syncMarks } from "./sync-marks.ts";
import { syncShared } from "./sync-shared.ts";
import { syncSilences } from "./sync-silences.ts";
import { syncTasks } from "./sync-tasks.ts";
import { syncTopic } from "./sync-topic.ts";

export const CALLS: readonly Call[] = [
  deliverAlerts, // 1
  pullCompletions, // 2
  pushHandlers, // 3
  syncHandlers, // 4
  probeOwner, // 5
  digestTopics, // 6
  syncTopic, // 7
  readTopics, // 8
  announceInline, // 9
  joinOffer, // 10
  removeMember, // 11
  handOver, // 12
  pushSilences, // 13
  pushTasks, // 14
  syncTasks, // 15
  askTasks, // 16
  syncSilences, // 17
  checkMembers, // 18
  memberFacts, // 19
  pushMarks, // 20
  syncMarks, // 21
  readHistory, // 22
  shareTimes, // 23
  reportTroubles, // 24
  pushShared, // 25
  syncShared, // 26
  changeSettings, // 27
];
