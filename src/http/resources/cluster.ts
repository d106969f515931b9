/**
 * `/cluster`: lists, adds and removes members, for kapacitorctl. An extension, because upstream's
 * cluster API is not public.
 */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { MemberStatus, MemberView, ShownStatus } from "#cluster/ports.ts";
import type { KeyReport } from "#cluster/swim/packets/key-ring.ts";
import { errorMessage } from "#lib/errors.ts";
import { badRequest, failure } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const MemberBody = Type.Object({
  "rpc-address": Type.String({ minLength: 1, description: "host:port of the member to add." }),
  token: Type.Optional(
    Type.String({
      description:
        "A token from POST /cluster/tokens on the new member. Required if that member has authentication enabled.",
    }),
  ),
});

export const cluster = defineResource({
  name: "cluster",
  doc: "Cluster membership.",
  routes: [
    {
      method: "GET",
      path: "/cluster",
      summary: "Shows the cluster as this member sees it, with members in join order.",
      responses: {
        200: 'the cluster, with `"sends-alerts": false` if this member has been removed',
        ...NOT_MODIFIED,
      },
      isCacheable: true,
      handler: showCluster,
    },
    {
      method: "POST",
      path: "/cluster/members",
      summary: "Adds a member, and responds once it is alive.",
      body: MemberBody,
      responses: { 204: "added, or already a member", 400: "error", 500: "error" },
      handler: addMember,
    },
    {
      method: "POST",
      path: "/cluster/tokens",
      summary: "Creates a single-use token with which another member can add this one.",
      responses: { 200: '{"token", "valid"}' },
      handler: issueToken,
    },
    {
      method: "POST",
      path: "/cluster/resume",
      summary: "Lets this removed member send notifications again, as a standalone server.",
      responses: { 204: "notifications are enabled" },
      handler: resume,
    },
    {
      method: "DELETE",
      path: "/cluster/members/*",
      summary: "Removes a member by its ID, dead or alive.",
      responses: { 204: "removed", 400: "error", 500: "error" },
      handler: removeMember,
    },
  ],
});

function showCluster(_call: RouteRequest, services: HttpServices): Response {
  const view = services.membership.view();
  return jsonResponse({
    id: view.clusterId,
    state: view.initialized ? "initialized" : "uninitialized",
    "local-member-id": view.localId,
    ...(services.suspension.isSuspended ? { "sends-alerts": false } : {}),
    members: view.members.filter((member) => member.status !== "removed").map(memberJson),
    encryption: keysJson(services.keyReport()),
  });
}

/**
 * Shows the progress of a key rotation. A step is complete when every member sees only the first
 * key in use.
 */
function keysJson({ acceptPlain, keys, plainSeenLastMinute }: KeyReport): unknown {
  return {
    "accept-plain": acceptPlain,
    "plain-seen-last-minute": plainSeenLastMinute,
    keys: keys.map(({ fingerprint, seals, seenLastMinute }) => ({
      fingerprint,
      seals,
      "seen-last-minute": seenLastMinute,
    })),
  };
}

async function addMember(call: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid json: ${body.error}`);
  const { "rpc-address": address, token } = checkedBody(body.value);
  try {
    await services.membership.add(address, token);
  } catch (error) {
    throw failure(`failed to add member: ${errorMessage(error)}`);
  }
  return noContent();
}

function issueToken({ user }: RouteRequest, { joinTokens }: HttpServices): Response {
  const { token, validMs } = joinTokens.issue(user.name);
  return jsonResponse({ token, valid: `${validMs / 1000}s` });
}

async function resume(_call: RouteRequest, { suspension }: HttpServices): Promise<Response> {
  await suspension.resume();
  return noContent();
}

function checkedBody(value: unknown): Static<typeof MemberBody> {
  if (!Value.Check(MemberBody, value)) throw badRequest("must specify rpc-address");
  return value;
}

async function removeMember(call: RouteRequest, services: HttpServices): Promise<Response> {
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify member id on path");
  try {
    await services.membership.remove(id);
  } catch (error) {
    throw failure(`failed to remove member: ${errorMessage(error)}`);
  }
  return noContent();
}

function memberJson(member: MemberView): unknown {
  return {
    id: member.id,
    "gossip-address": member.gossipAddress,
    "rpc-address": member.rpcAddress,
    "api-address": member.apiAddress,
    roles: member.roles,
    ...(member.zone ? { zone: member.zone } : {}),
    status: API_STATUS[member.status],
  };
}

/** Maps internal statuses to those of the API. `removed` members are never listed. */
const API_STATUS: Readonly<Record<MemberStatus, ShownStatus>> = {
  alive: "alive",
  leaving: "leaving",
  suspect: "suspect",
  dead: "failed",
  left: "left",
  removed: "left",
};
