/** `report-troubles`: sends a member's health issues to the member that raises health alerts. */

import { defineCall, wireNothing } from "#cluster/rpc/define-call.ts";
import { type HealthIssue, readHealthIssues } from "../health-issue.ts";

export const reportHealthIssues = defineCall<readonly HealthIssue[], null>({
  number: 24,
  name: "report-troubles",
  parseRequest: readHealthIssues,
  parseAnswer: wireNothing,
});
