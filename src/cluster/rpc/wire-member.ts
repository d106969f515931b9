/** Reads a member ID from an RPC payload. */

import { type MemberId, WireError } from "../ports.ts";
import { parseMemberId } from "../transport/hello.ts";
import { wireText } from "./define-call.ts";

export function readMember(input: unknown): MemberId {
  const member = parseMemberId(wireText(input, "member"));
  if (member === undefined) throw new WireError("member: a UUID expected");
  return member;
}
