/** Users, and the sessions of the web UI. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, PAGING, query } from "./endpoint.ts";
import { boolean, oneOf, string } from "./scalars.ts";
import { Link, list, maybe, named, object, optionals } from "./schema.ts";

const rights = { type: oneOf(["admin", "normal"]), permissions: list(string()) };
const identity = { link: Link, name: string() };

export const User = named("User", { ...identity, ...rights });
export type User = Static<typeof User>;

export const ListedUser = named("ListedUser", { ...identity, ...optionals(rights) });
export type ListedUser = Static<typeof ListedUser>;

export const UserBody = named("UserBody", {
  name: maybe(string()),
  password: maybe(string()),
  type: maybe(oneOf(["normal", "admin", ""])),
  permissions: maybe(list(string())),
});
export type UserBody = Static<typeof UserBody>;

export const Session = named("Session", {
  name: string("Empty if nobody is signed in."),
  ...rights,
  authentication: boolean("The server requires credentials."),
});
export type Session = Static<typeof Session>;

export const endpoints = {
  "GET /users": {
    id: "listUsers",
    summary: "Lists users by name. All user operations respond with 501 if [auth] is not enabled.",
    query: query(PAGING),
    response: object({ users: list(ListedUser) }),
    errors: [400],
  },
  "POST /users": {
    id: "createUser",
    summary: "Creates a user.",
    body: UserBody,
    response: User,
    errors: [400],
  },
  "GET /users/:name": {
    id: "getUser",
    summary: "Shows a user.",
    pattern: "/users/*",
    response: User,
    errors: [400, 404],
  },
  "PATCH /users/:name": {
    id: "updateUser",
    summary: "Updates a user. Omitted properties are left unchanged.",
    pattern: "/users/*",
    body: UserBody,
    response: User,
    errors: [400, 500],
  },
  "DELETE /users/:name": {
    id: "deleteUser",
    summary: "Deletes a user, if it exists.",
    pattern: "/users/*",
    errors: [400],
  },
  "GET /sessions": {
    id: "getSession",
    summary: "Shows the current user and their permissions.",
    response: Session,
  },
  "POST /sessions": {
    id: "signIn",
    summary: "Signs in to the web UI and sets the session cookie.",
    body: object({ name: string(), password: string() }),
    response: Session,
    errors: [400, 401],
    statuses: { 501: "There are no users." },
  },
  "DELETE /sessions": {
    id: "signOut",
    summary: "Signs out of the web UI.",
  },
} satisfies Endpoints;
