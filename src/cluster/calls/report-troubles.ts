/** `report-troubles`: a member's troubles with alerting, for the member that raises alerts about them. */

import { readTroubles, type Trouble } from "#health/health-issue.ts";
import { defineCall, wireNothing } from "../rpc/define-call.ts";

export const reportTroubles = defineCall<readonly Trouble[], null>({
  number: 24,
  name: "report-troubles",
  parseRequest: readTroubles,
  parseAnswer: wireNothing,
});
