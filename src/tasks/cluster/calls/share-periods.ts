/** `share-periods`: tells a member up to when query rules have read their periods. */

import { Type } from "@sinclair/typebox";
import { defineCall, Nothing } from "#cluster/rpc/define-call.ts";
import { listOf, Text } from "#lib/decoder.ts";
import { PERIOD_MARKS_PER_CALL } from "../limits.ts";

const Mark = Type.Object({
  ms: Type.Number(),
  ns: Type.Number(),
  stoppedMs: Type.Optional(Type.Number()),
});

export const sharePeriods = defineCall({
  number: 39,
  name: "share-periods",
  request: listOf(Type.Tuple([Text, Mark]), PERIOD_MARKS_PER_CALL),
  response: Nothing,
});
