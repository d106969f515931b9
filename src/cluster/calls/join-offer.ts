/**
 * `join-offer`: sent by `member add` to invite a member, which may not know the caller yet, into
 * the cluster.
 *
 * `swim/join-rules.ts` validates the payload and decides whether to accept.
 */

import { type Call, defineCall, wireRecord } from "../rpc/define-call.ts";

export const joinOffer: Call<unknown, unknown> = defineCall({
  number: 10,
  name: "join-offer",
  joining: true,
  parseRequest: (input) => wireRecord(input, "join offer"),
  parseAnswer: (input) => wireRecord(input, "join answer"),
});
