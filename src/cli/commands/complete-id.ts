/**
 * `__complete`: prints IDs for the completion scripts, one per line.
 *
 * It runs on a key press, so it makes one request with a short timeout and a bounded result. The
 * scripts discard errors.
 */

import { type ApiClient, type JsonRecord, pathPart, records, text } from "../api-client/api.ts";
import type { IdKind, Parsed } from "../arguments/definitions.ts";
import { ID_KINDS, positional } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";

const REQUEST_TIMEOUT_MS = 1000;

/** With more matches, the user must type a longer prefix. */
const IDS_MAX = 500;

const ARGS = {
  kind: positional("KIND", ID_KINDS),
  prefix: positional("PREFIX"),
  before: positional("[WORD_BEFORE]"),
};

export const completeId: Command = command({
  name: "__complete",
  summary: "Print IDs for completion scripts.",
  description: `Prints the IDs that begin with a prefix, one per line. Used by completion scripts.`,
  hidden: true,
  requestTimeoutMs: REQUEST_TIMEOUT_MS,
  args: ARGS,
  run: printIds,
});

async function printIds({ rest }: Parsed, { api, environment }: CommandContext) {
  const [word, prefix = "", before = ""] = rest;
  const kind = ID_KINDS.find((known) => known === word);
  if (kind === undefined) throw new UsageError(`Must provide one of ${ID_KINDS.join(", ")}.`);
  const ids = await idsOf(kind, { api, prefix, before });
  const offered = ids.filter((id) => id.startsWith(prefix) && isPrintable(id)).slice(0, IDS_MAX);
  environment.out(offered.map((id) => `${id}\n`).join(""));
}

/** Control characters would break the line or move the cursor. */
const isPrintable = (id: string): boolean => id !== "" && !/\p{Cc}/u.test(id);

interface IdQuery {
  readonly api: ApiClient;
  readonly prefix: string;
  readonly before: string;
}

async function idsOf(kind: IdKind, { api, prefix, before }: IdQuery): Promise<readonly string[]> {
  const pattern = `${prefix.replace(/[\\*?[]/g, "\\$&")}*`;
  const limit = String(IDS_MAX);
  const named = (rows: readonly JsonRecord[], key = "id") => rows.map((row) => text(row, key));
  switch (kind) {
    case "tasks":
    case "templates":
    case "recordings":
    case "replays":
      return named(records(await api.get(`/${kind}`, { fields: "link", pattern, limit }), kind));
    case "users":
      return named(records(await api.get("/users", { pattern, limit }), "users"), "name");
    case "topics":
      return named(records(await api.get("/alerts/topics"), "topics"));
    case "topic-handlers": {
      const response = await api.get(`/alerts/topics/${pathPart(before)}/handlers`);
      return named(records(response, "handlers"));
    }
    case "service-tests":
      return named(records(await api.get("/service-tests", { pattern }), "services"), "name");
    case "people":
    case "rotas":
      return named(records(await api.get(`/${kind}`), kind));
    case "silence-plans":
      return named(records(await api.get("/silences/plans"), "plans"));
    case "members":
      return named(records(await api.get("/cluster"), "members"));
  }
}
