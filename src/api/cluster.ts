/** Cluster membership and diagnostics. */

import { type Static, Type } from "@sinclair/typebox";
import { type Endpoints, query } from "./endpoint.ts";
import { boolean, duration, integer, number, oneOf, string } from "./scalars.ts";
import { list, named, nullable, object, optional } from "./schema.ts";
import { TaskStatus } from "./tasks.ts";

const member = { id: string(), "api-address": string() };
const STATUSES = ["alive", "suspect", "leaving", "left", "failed"] as const;
const answered = boolean("The member responded.");

export const Member = named("Member", {
  ...member,
  "gossip-address": string(),
  "rpc-address": string(),
  roles: list(string()),
  zone: optional(string()),
  partition: optional(string("The partition whose senders write to the member.")),
  status: oneOf(STATUSES),
});
export type Member = Static<typeof Member>;

export const Encryption = named("Encryption", {
  "accept-plain": boolean(),
  "plain-seen-last-minute": boolean(),
  keys: list(object({ fingerprint: string(), seals: boolean(), "seen-last-minute": boolean() })),
});
export type Encryption = Static<typeof Encryption>;

export const Cluster = named("Cluster", {
  id: string(),
  state: oneOf(["initialized", "uninitialized"]),
  "local-member-id": string(),
  "sends-alerts": optional(boolean("False if this member has been removed.")),
  members: list(Member),
  encrypted: optional(
    boolean("All RPC traffic is authenticated and encrypted. Absent before 1.1.0."),
  ),
  encryption: Encryption,
});
export type Cluster = Static<typeof Cluster>;

const path = { from: string(), to: string() };
const audit = object({
  records: integer(),
  overdue: integer(),
  deferred: integer(),
  retrying: integer(),
  stranded: optional(integer("Groups that are open at a receiver and will get no recovery.")),
});

export const PathCheck = named("PathCheck", {
  ...path,
  check: string(),
  address: string(),
  ok: boolean(),
  ms: number(),
  fault: string(),
  detail: string(),
});
export type PathCheck = Static<typeof PathCheck>;

export const ClusterProblem = named("ClusterProblem", {
  ...path,
  check: string(),
  problem: string(),
  advice: string(),
});
export type ClusterProblem = Static<typeof ClusterProblem>;

export const DoctorReport = named("DoctorReport", {
  id: string(),
  "local-member-id": string(),
  ok: boolean("There are no problems."),
  members: list(
    object({
      ...member,
      status: oneOf([...STATUSES, "removed"]),
      answered,
      version: string(),
      delivery: nullable(audit),
    }),
  ),
  checks: list(PathCheck),
  clocks: list(object({ ...path, "offset-ms": number(), "error-ms": number() })),
  problems: list(ClusterProblem),
  notes: optional(
    list(ClusterProblem, "The health alerts that are only listed. They do not affect ok."),
  ),
  open: optional(list(string(), "The members that listen on the network without authentication.")),
  production: optional(
    list(
      ClusterProblem,
      "The steps of the production guide that are left out. They do not affect ok.",
    ),
  ),
});
export type DoctorReport = Static<typeof DoctorReport>;

export const TopicOwner = named("TopicOwner", {
  ...member,
  status: string(),
  home: boolean("The member is a regular owner, even if it is down."),
  acting: boolean(),
  answered,
  handlers: nullable(integer()),
  pending: nullable(integer()),
  sending: nullable(integer()),
});
export type TopicOwner = Static<typeof TopicOwner>;

export const TaskRun = named("TaskRun", {
  id: string(),
  cluster: boolean(),
  status: TaskStatus,
  executing: boolean(),
  error: string(),
  points: integer("Counted since the task started on this member."),
  alerts: integer(),
  errors: integer(),
  partitioned: optional(boolean("The members share a Kafka topic, or declare partitions.")),
});
export type TaskRun = Static<typeof TaskRun>;

export const MemberTasks = named("MemberTasks", {
  ...member,
  partition: optional(string()),
  answered,
  tasks: list(TaskRun),
});
export type MemberTasks = Static<typeof MemberTasks>;

export const endpoints = {
  "GET /cluster": {
    id: "getCluster",
    access: "read",
    summary: "Shows the cluster as this member sees it, with members in join order.",
    response: Cluster,
    cacheable: true,
  },
  "POST /cluster/members": {
    id: "addMember",
    access: "api",
    summary: "Adds a member, and responds once it is alive.",
    body: object({
      "rpc-address": Type.String({ minLength: 1, description: "host:port of the new member." }),
      token: optional(string("The new member's join token, if it has authentication enabled.")),
    }),
    errors: [400, 500],
  },
  "DELETE /cluster/members/:id": {
    id: "removeMember",
    access: "api",
    summary: "Removes a member, dead or alive.",
    pattern: "/cluster/members/*",
    errors: [400, 500],
  },
  "POST /cluster/key": {
    id: "encryptCluster",
    access: "api",
    summary: "Encrypts cluster traffic with a new generated key, which replaces any earlier one.",
    errors: [500],
  },
  "DELETE /cluster/key": {
    id: "decryptCluster",
    access: "api",
    summary: "Discards the generated key, which turns the encryption of cluster traffic off.",
    errors: [500],
  },
  "POST /cluster/tokens": {
    id: "createJoinToken",
    access: "api",
    openFor: "first-join",
    summary: "Creates a single-use token with which another member can add this one.",
    response: object({ token: string(), valid: duration() }),
  },
  "POST /cluster/resume": {
    id: "resumeNotifications",
    access: "api",
    summary: "Lets this removed member send notifications again, as a standalone server.",
  },
  "GET /cluster/doctor": {
    id: "diagnoseCluster",
    access: "read",
    summary: "Makes every member check every other member, which takes up to six seconds.",
    response: DoctorReport,
  },
  "GET /cluster/owners/:topic": {
    id: "listTopicOwners",
    access: "read",
    summary: "Lists the members in a topic's failover order, with their queues.",
    pattern: "/cluster/owners/*",
    response: object({ topic: string(), members: list(TopicOwner) }),
    errors: [400],
  },
  "GET /cluster/tasks": {
    id: "listTaskRuns",
    access: "read",
    summary: "Shows the state of tasks on each member, with this member first.",
    query: query({ task: list(string(), "Task IDs. Default: all that are not cluster tasks.") }),
    response: object({ members: list(MemberTasks) }),
    errors: [400],
    cacheable: true,
  },
} satisfies Endpoints;
