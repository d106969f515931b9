/** `user`: manages API users and their permissions. Not in upstream. */

import { type JsonRecord, pathPart, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { columnWidth, left, report } from "../output/output.ts";

const FLAGS = { password: "text", admin: "boolean", permissions: "text" } as const;

export const user: Command = command({
  name: "user",
  summary: "Manage API users and their permissions.",
  help: `Usage: kapacitor user list [PATTERN]
       kapacitor user add NAME [-password TEXT] [-admin] [-permissions LIST]
       kapacitor user grant NAME [PERMISSION ...] [-password TEXT] [-admin] [-permissions LIST]
       kapacitor user remove NAME

These commands require [auth] to be enabled. Only administrators can change users. grant adds permissions to a user.

Permissions:
  read             View alerts, tasks, history and the web UI, but not receiver secrets, logs or the configuration.
  api              Also change them. With "exec", tasks and handlers run programs as the server's user.
  config_api       View and change the configuration.
  write_points     Write points; write_points:DB only to the database DB.
  all              Everything except changing users.

Options:
  -password TEXT      Visible to other users of this host. The environment variable KAPACITOR_USER_PASSWORD is safer.
  -admin              Make the user an administrator. -admin=false revokes this.
  -permissions LIST   Replace the permissions with this comma-separated list. none removes all permissions.

Examples:
  $ kapacitor user add bob -permissions read,write_points
  $ kapacitor user grant bob api`,
  json: 'list: {"users": [{"link", "name", "type", "permissions"}]}',
  changes: true,
  verbs: {
    list: { positionals: { each: ["users"] }, run: listUsers },
    add: { flags: FLAGS, positionals: { each: ["text"] }, run: addUser },
    grant: {
      flags: FLAGS,
      positionals: { each: ["users"], rest: ["read", "api", "config_api", "write_points", "all"] },
      run: grant,
    },
    remove: { positionals: { each: ["users"] }, run: removeUser },
  },
});

/** Returns the positionals, which start with a user name. Throws `UsageError` if there is none. */
function requireName({ rest: [name, ...more] }: Flags): readonly [name: string, ...string[]] {
  if (name === undefined) throw new UsageError("Must provide a user name.");
  return [name, ...more];
}

async function addUser(flags: Flags, context: CommandContext): Promise<void> {
  const [name, extra] = requireName(flags);
  if (extra !== undefined) throw new UsageError(`unexpected argument ${extra}`);
  await context.api.post("/users", { name, type: "normal", ...bodyOf(flags, context) });
}

async function removeUser(flags: Flags, { api }: CommandContext): Promise<void> {
  const [name] = requireName(flags);
  await api.delete(`/users/${pathPart(name)}`);
}

/** Adds the positionals to `-permissions`, or to the user's current permissions. */
async function grant(flags: Flags, context: CommandContext): Promise<void> {
  const { api } = context;
  const [name, ...added] = requireName(flags);
  const body = bodyOf(flags, context);
  const path = `/users/${pathPart(name)}`;
  if (added.length === 0) return void (await api.patch(path, body));
  const { permissions = (await api.get(path))["permissions"] } = body;
  const existing = Array.isArray(permissions) ? permissions : [];
  await api.patch(path, { ...body, permissions: [...existing, ...added] });
}

function bodyOf(flags: Flags, { environment }: CommandContext): JsonRecord {
  const password = flags.text("password") ?? environment.variables["KAPACITOR_USER_PASSWORD"];
  const admin = flags.text("admin");
  const permissions = flags.text("permissions");
  return {
    ...(password === undefined || password === "" ? {} : { password }),
    ...(admin === undefined ? {} : { type: flags.isSet("admin") ? "admin" : "normal" }),
    ...(permissions === undefined ? {} : { permissions: permissions.split(",") }),
  };
}

async function listUsers(flags: Flags, context: CommandContext): Promise<void> {
  const { api } = context;
  const [pattern = ""] = flags.rest;
  const rows = await api.list("/users", "users", { pattern });
  const width = columnWidth(
    rows.map((row) => text(row, "name")),
    4,
  );
  const line = (name: string, type: string, permissions: string): string =>
    `${left(name, width)}${left(type, 10)}${permissions}`;
  const table = rows.map((row) => {
    const permissions = row["permissions"];
    const shown = Array.isArray(permissions) ? permissions.join(",") : "";
    return line(text(row, "name"), text(row, "type"), shown);
  });
  report(context, { users: rows }, [line("Name", "Type", "Permissions"), ...table]);
}
