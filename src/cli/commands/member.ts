/** `member`: lists and changes the cluster membership. Shared by `kapacitorctl` and `kapacitor`. */

import { JOIN_TOKEN_REQUIRED } from "#lib/api-error-texts.ts";
import { splitAtPort } from "#lib/host-port.ts";
import {
  ApiClient,
  ApiError,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { boolean, positional, string } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command, verb } from "../command.ts";
import { UsageError } from "../errors.ts";
import { watchMembers } from "../member-watch.ts";
import { printMessage } from "../output/messages.ts";
import { left, report } from "../output/output.ts";

const LIST_ARGS = { watch: boolean("Keep updating the list until interrupted.") };
const ADD_ARGS = {
  address: positional("RPC_ADDRESS"),
  token: string("TOKEN", "A token that member token has created on the new member."),
};

export const member: Command = command({
  name: "member",
  program: "kapacitorctl",
  summary: "List, add and remove the members of a cluster.",
  description: "These commands work against any member.",
  json: "list: the response of GET /kapacitor/v1/cluster; with -watch, one line per change, with its time",
  changes: true,
  verbs: {
    list: verb("Shows the cluster and its members.", LIST_ARGS, listMembers),
    add: verb(
      "Adds the member at this [rpc] address; default port 9091. If its API requires authentication and the cluster has no encryption keys, add needs a token.",
      ADD_ARGS,
      addMember,
    ),
    token: verb(
      "Creates a single-use token for adding the member at -url. It expires after ten minutes.",
      {},
      createToken,
    ),
    remove: verb(
      "Removes a member, dead or alive. The member stops sending notifications, and should be shut down.",
      { member: positional("MEMBER_ID|RPC_ADDRESS", "members") },
      removeMember,
    ),
    resume: verb(
      "Lets the removed member at -url send notifications again, as a standalone server.",
      {},
      resume,
    ),
  },
  run({ rest: [name] }) {
    const names = Object.keys(member.verbs ?? {}).join(", ");
    throw new UsageError(
      name === undefined ? `Must provide one of ${names}.` : `unknown member command "${name}"`,
    );
  },
});

async function addMember(args: Parsed<typeof ADD_ARGS>, context: CommandContext): Promise<void> {
  const [value, ...more] = args.rest;
  if (value === undefined || more.length > 0) {
    throw new UsageError("Must provide the RPC address of the member to add.");
  }
  const address = withPort(value);
  const token = args.token;
  await context.api
    .post("/cluster/members", { "rpc-address": address, token })
    .catch((error: unknown) =>
      explainPort(token === undefined ? error : explainRejectedToken(error), address),
    );
  await printAdded(address, context);
}

/** The joining member does not reveal why it rejected a token, so list the possible causes. */
function explainRejectedToken(error: unknown): unknown {
  if (!(error instanceof ApiError) || !error.message.includes(JOIN_TOKEN_REQUIRED)) return error;
  const message =
    "failed to add member: the token was rejected because it belongs to another member, has " +
    "expired or was already used. Create a new one: kapacitorctl member token -url " +
    "http://USER:PASSWORD@NEW_MEMBER:9092";
  return new ApiError(error.status, message, { cause: error });
}

async function createToken(_args: Parsed, context: CommandContext): Promise<void> {
  const created = record(await context.api.post("/cluster/tokens", {}));
  report(context, created, [text(created, "token")]);
}

async function removeMember({ rest }: Parsed, context: CommandContext): Promise<void> {
  const [id, ...more] = rest;
  if (id === undefined || more.length > 0) {
    throw new UsageError("Must provide the ID of the member to remove.");
  }
  await context.api.delete(`/cluster/members/${pathPart(await idOf(id, context))}`);
  if (!context.environment.errIsTerminal || context.dryRun !== undefined) return;
  await printMessage(
    context.environment,
    "success",
    "The member no longer sends notifications. Stop it if it is still running.",
  );
}

/** Resolves an RPC address to a member ID. Anything else is returned unchanged. */
async function idOf(member: string, { api }: CommandContext): Promise<string> {
  if (/^[\da-f]{8}-[\da-f-]{27}$/i.test(member)) return member;
  const address = withPort(member);
  const found = records(await api.get("/cluster"), "members").filter(
    (one) => one["rpc-address"] === address,
  );
  const [first, ...others] = found.map((one) => text(one, "id"));
  if (others.length === 0) return first ?? member;
  const all = found.map((one) => `${text(one, "id")} (${text(one, "status")})`).join(", ");
  throw new Error(`several members have the address ${address}: ${all}`);
}

async function resume({ rest }: Parsed, { api }: CommandContext): Promise<void> {
  if (rest.length > 0) throw new UsageError("member resume takes no arguments");
  await api.post("/cluster/resume", {});
}

/** Prints the full address, because the default port may have selected an unintended member. */
async function printAdded(address: string, { environment, dryRun, api }: CommandContext) {
  if (!environment.errIsTerminal || dryRun !== undefined) return;
  const members = records(await api.get("/cluster"), "members");
  await printMessage(
    environment,
    "success",
    `${address} joined the cluster, which now has ${members.length} members.`,
  );
}

const RPC_PORT = 9091;

const PING_TIMEOUT_MS = 2_000;

/**
 * Rethrows the error, with a hint if the address is the HTTP API's port instead of the RPC port.
 */
async function explainPort(error: unknown, address: string): Promise<never> {
  if (!(error instanceof ApiError) || error.status === 0) throw error;
  const pings = ["http", "https"].map((scheme) =>
    new ApiClient({
      url: `${scheme}://${address}`,
      skipVerify: true,
      requestTimeoutMs: PING_TIMEOUT_MS,
    }).bytes("/ping"),
  );
  const isApi = await Promise.any(pings).then(
    ({ headers }) => headers.has("x-kapacitor-version"),
    () => false,
  );
  if (!isApi) throw error;
  const port = splitAtPort(address)?.port ?? address;
  const message = `failed to add member ${address}: ${port} is the HTTP API port, and the default RPC port is ${RPC_PORT}`;
  throw new ApiError(error.status, message, { cause: error });
}

function withPort(address: string): string {
  return /:\d+$/.test(address) ? address : `${address}:${RPC_PORT}`;
}

async function listMembers(args: Parsed<typeof LIST_ARGS>, context: CommandContext): Promise<void> {
  if (args.rest.length > 0) throw new UsageError("member list takes no arguments");
  if (args.watch) return watchMembers(context, listLines);
  const cluster = await context.api.get("/cluster");
  report(context, cluster, listLines(cluster));
}

function listLines(cluster: JsonRecord): readonly string[] {
  const members = records(cluster, "members");
  const rows = members.map(cells);
  const widths = [
    40,
    addressWidth("Gossip Address", rows, 1),
    addressWidth("RPC Address", rows, 2),
    addressWidth("API Address", rows, 3),
    width("Roles", rows, 4),
    // Omit the Zone column if it is empty, so that the table stays as in earlier releases.
    ...(rows.some((row) => row[5] !== "") ? [width("Zone", rows, 5)] : []),
  ];
  const line = (row: Cells): string => {
    const shown = widths.map((wide, i) => left(row[i], wide));
    return shown.join("") + left(row[6], 0);
  };
  const isSuspended = cluster["sends-alerts"] === false;
  return [
    ...(isSuspended ? ["Alerts: not sent, because this member was removed from its cluster"] : []),
    `State: ${text(cluster, "state")}`,
    `Cluster ID: ${text(cluster, "id")}`,
    `Local Member ID: ${text(cluster, "local-member-id")}`,
    line(["Member ID", "Gossip Address", "RPC Address", "API Address", "Roles", "Zone", "Status"]),
    ...rows.map(line),
  ];
}

type Cells = readonly [string, string, string, string, string, string, string];

function cells(member: JsonRecord): Cells {
  const roles = member["roles"];
  return [
    text(member, "id"),
    text(member, "gossip-address"),
    text(member, "rpc-address"),
    text(member, "api-address"),
    Array.isArray(roles) ? roles.join(",") : "",
    text(member, "zone"),
    text(member, "status"),
  ];
}

function width(header: string, rows: readonly Cells[], column: 4 | 5): number {
  return Math.max(header.length, ...rows.map((row) => row[column].length)) + 1;
}

function addressWidth(header: string, rows: readonly Cells[], column: 1 | 2 | 3): number {
  return Math.max(header.length + 1, ...rows.map((row) => row[column].length + 3));
}
