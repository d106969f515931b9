/** `read-standing`: tells a returning member whether the callee has been out of touch too. */

import { Type } from "@sinclair/typebox";
import { defineCall } from "#cluster/rpc/define-call.ts";
import { Flag } from "#lib/decoder.ts";

export const readStanding = defineCall({
  number: 48,
  name: "read-standing",
  request: Type.Object({
    /** The caller has reported absences while it was offline, and has just reconnected. */
    hasReportedOffline: Type.Optional(Type.Boolean()),
    /** The longest interval of the `deadman` alerts that it may have raised meanwhile. */
    deadmanMs: Type.Optional(Type.Number()),
  }),
  response: Type.Object({ isStale: Flag }),
});
