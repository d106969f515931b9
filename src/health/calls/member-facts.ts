/**
 * `member-facts`: returns a member's identity, version and clock. The doctor calls it over a new
 * connection. It is allowed across clusters so that the doctor can detect a member that has joined
 * a different one.
 */

import {
  defineCall,
  wireCount,
  wireFlag,
  wireList,
  wireNothing,
  wireNumber,
  wireRecord,
  wireText,
} from "#cluster/rpc/define-call.ts";
import type { MemberFacts } from "../doctor/report.ts";

const KEYS_MAX = 1_000;

export const memberFacts = defineCall<null, MemberFacts>({
  number: 19,
  name: "member-facts",
  joining: true,
  parseRequest: wireNothing,
  parseAnswer: readFacts,
});

/** Throws `WireError` if the input is malformed. */
export function readFacts(input: unknown): MemberFacts {
  const raw = wireRecord(input, "member facts");
  return {
    id: wireText(raw["id"], "id"),
    clusterId: wireText(raw["clusterId"], "clusterId"),
    version: wireText(raw["version"], "version"),
    ...(raw["build"] === undefined ? {} : { build: wireText(raw["build"], "build") }),
    protocolMin: wireCount(raw["protocolMin"], "protocolMin"),
    protocolMax: wireCount(raw["protocolMax"], "protocolMax"),
    wallMs: wireNumber(raw["wallMs"], "wallMs"),
    keys: wireList(raw["keys"], "keys", KEYS_MAX).map((key) => wireText(key, "key")),
    redundancy: wireCount(raw["redundancy"], "redundancy"),
    apiTls: wireFlag(raw["apiTls"], "apiTls"),
    pingAgeMs: wireNumber(raw["pingAgeMs"], "pingAgeMs"),
  };
}
