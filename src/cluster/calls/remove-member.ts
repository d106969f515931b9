/** `remove-member`: asks another member to record the removal of a member. */

import { defineCall, wireNothing, wireRecord, wireText } from "../rpc/define-call.ts";

export const removeMember = defineCall<{ readonly id: string }, null>({
  number: 11,
  name: "remove-member",
  parseRequest: (input) => ({ id: wireText(wireRecord(input, "removal")["id"], "id") }),
  parseAnswer: wireNothing,
});
