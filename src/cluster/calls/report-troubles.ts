/** `report-troubles`: sends a member's health issues to the member that raises health alerts. */

import { readTroubles, type Trouble } from "#health/health-issue.ts";
import { defineCall, wireNothing } from "../rpc/define-call.ts";

export const reportTroubles = defineCall<readonly Trouble[], null>({
  number: 24,
  name: "report-troubles",
  parseRequest: readTroubles,
  parseAnswer: wireNothing,
});
