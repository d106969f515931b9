/**
 * `probe-owner`: checks that a topic's owner is reachable before one of the topic's handlers is
 * edited.
 */

import { defineCall, wireNothing } from "#cluster/rpc/define-call.ts";

export const probeOwner = defineCall<null, null>({
  number: 5,
  name: "probe-owner",
  parseRequest: wireNothing,
  parseAnswer: wireNothing,
});
