/** `report-troubles`: sends a member's health issues to the member that raises health alerts. */

import { defineCall, wireNothing } from "#cluster/rpc/define-call.ts";
import { readTroubles, type Trouble } from "../health-issue.ts";

export const reportTroubles = defineCall<readonly Trouble[], null>({
  number: 24,
  name: "report-troubles",
  parseRequest: readTroubles,
  parseAnswer: wireNothing,
});
