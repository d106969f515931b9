/**
 * `check-members`: asks a member to check its connectivity to all others, for `kapacitorctl
 * doctor`.
 */

import type { DeliveryAudit } from "#alert/ports.ts";
import { INVENTORY_MAX } from "#cluster/limits.ts";
import { type MemberStatus, WireError } from "#cluster/ports.ts";
import {
  defineCall,
  wireCount,
  wireList,
  wireNothing,
  wireNumber,
  wireRecord,
  wireText,
} from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import type { Inventory } from "../doctor/inventory.ts";
import { FAULTS, type MemberReport, PATH_CHECKS, type PathCheck } from "../doctor/report.ts";
import { readFacts } from "./member-facts.ts";

const MEMBERS_MAX = 100_000;

const STATUSES: readonly MemberStatus[] = [
  "alive",
  "leaving",
  "suspect",
  "dead",
  "left",
  "removed",
];

export const checkMembers = defineCall<null, MemberReport>({
  number: 18,
  name: "check-members",
  parseRequest: wireNothing,
  parseAnswer(input) {
    const raw = wireRecord(input, "member report");
    return {
      facts: readFacts(raw["facts"]),
      members: wireList(raw["members"], "members", MEMBERS_MAX).map((item) => {
        const member = wireRecord(item, "member");
        return {
          id: wireText(member["id"], "id"),
          status: oneOf(STATUSES, member["status"], "status"),
        };
      }),
      checks: wireList(raw["checks"], "checks", PATH_CHECKS.length * MEMBERS_MAX).map(readCheck),
      clocks: wireList(raw["clocks"], "clocks", MEMBERS_MAX).map((item) => {
        const clock = wireRecord(item, "clock");
        return {
          to: readMember(clock["to"]),
          offsetMs: wireNumber(clock["offsetMs"], "offsetMs"),
          errorMs: wireNumber(clock["errorMs"], "errorMs"),
        };
      }),
      heard: wireList(raw["heard"], "heard", MEMBERS_MAX).map(readFacts),
      ...(raw["holdings"] === undefined ? {} : { holdings: readInventory(raw["holdings"]) }),
      ...(raw["delivery"] === undefined ? {} : { delivery: readAudit(raw["delivery"]) }),
    };
  },
});

function readAudit(input: unknown): DeliveryAudit {
  const { records, overdue, deferred, retrying } = wireRecord(input, "delivery");
  return {
    records: wireCount(records, "records"),
    overdue: wireCount(overdue, "overdue"),
    deferred: wireCount(deferred, "deferred"),
    retrying: wireCount(retrying, "retrying"),
  };
}

function readInventory(input: unknown): Inventory {
  const raw = wireRecord(input, "holdings");
  const strings = (name: string): readonly string[] =>
    wireList(raw[name], name, INVENTORY_MAX).map((item) => wireText(item, name));
  const sections = Object.entries(wireRecord(raw["sections"], "sections"));
  return {
    ...(raw["tasks"] === undefined ? {} : { tasks: strings("tasks") }),
    ...(raw["handlers"] === undefined ? {} : { handlers: strings("handlers") }),
    sections: Object.fromEntries(sections.map(([name, value]) => [name, wireText(value, name)])),
    waiting: strings("waiting"),
    ...(raw["mistakes"] === undefined ? {} : { mistakes: strings("mistakes") }),
    ...(raw["protocolMismatches"] === undefined
      ? {}
      : { protocolMismatches: strings("protocolMismatches") }),
    ...(raw["behind"] === undefined ? {} : { behind: strings("behind") }),
    ...(raw["aside"] === true ? { aside: true as const } : {}),
    ...(raw["oneReceiver"] === true ? { oneReceiver: true as const } : {}),
    ...(raw["lacksAdmin"] === true ? { lacksAdmin: true as const } : {}),
    ...(raw["isOpen"] === true ? { isOpen: true as const } : {}),
    ...(raw["keyless"] === undefined ? {} : { keyless: wireText(raw["keyless"], "keyless") }),
    ...(raw["contested"] === undefined ? {} : { contested: strings("contested") }),
    ...(raw["silent"] === undefined ? {} : { silent: strings("silent") }),
  };
}

function readCheck(input: unknown): PathCheck {
  const raw = wireRecord(input, "check");
  const { fault } = raw;
  return {
    to: readMember(raw["to"]),
    check: oneOf(PATH_CHECKS, raw["check"], "check"),
    address: wireText(raw["address"], "address"),
    ms: wireNumber(raw["ms"], "ms"),
    ...(fault === undefined ? {} : { fault: oneOf(FAULTS, fault, "fault") }),
    detail: wireText(raw["detail"], "detail"),
  };
}

/** Throws `WireError` unless the input is one of the allowed values. */
function oneOf<Value extends string>(
  allowed: readonly Value[],
  input: unknown,
  what: string,
): Value {
  const value = allowed.find((known) => known === input);
  if (value === undefined) throw new WireError(`${what}: ${String(input).slice(0, 40)} is unknown`);
  return value;
}
