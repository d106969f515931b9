/** Handler sections of chat rooms and messengers. */

import { duration, flag, text, type ValuesOf } from "../field.ts";
import {
  defineListSection,
  defineSection,
  inSection,
  type Problem,
  type ValidationContext,
} from "../section.ts";
import {
  globalField,
  inEach,
  invalidUrl,
  keyPairProblem,
  needs,
  stateChangesOnlyField,
  tlsClientFields,
} from "./shared.ts";

interface Workspace {
  readonly enabled: boolean;
  readonly default: boolean;
  readonly workspace: string;
  readonly url: string;
  readonly token?: string;
  readonly global: boolean;
  readonly "state-changes-only": boolean;
  readonly "ssl-cert": string;
  readonly "ssl-key": string;
}

/**
 * Validates sections with several workspaces. In a file, each must have a name and one must be the
 * default. Overrides may add workspaces next to an unnamed one, as Chronograf does.
 */
function* workspaceProblems(
  title: string,
  elements: readonly Workspace[],
  { overridden = false }: ValidationContext,
): Generator<Problem, void> {
  const several = elements.length > 1;
  const hasNameless = elements.some((element) => element.workspace === "");
  if (several && !(overridden && hasNameless) && !elements.some((element) => element.default))
    yield inSection(`at least one ${title} config must be set as default`);
  yield* inEach(elements, (element) => {
    if (several && !overridden && element.workspace === "")
      return inSection("must specify workspace");
    const problem = elementProblem(element);
    return problem === undefined ? undefined : inSection(problem);
  });
}

function elementProblem(element: Workspace): string | undefined {
  if (element.enabled && element.url === "" && (element.token ?? "") === "")
    return "must specify url";
  if (element.url !== "" && URL.parse(element.url) === null) return invalidUrl(element.url);
  if (element.global && !element.default) return "global may be set only on the default";
  if (element["state-changes-only"] && !(element.default && element.global))
    return "state-changes-only may be set only on the default, with global";
  return keyPairProblem(element);
}

export const discord = defineListSection({
  name: "discord",
  doc: "Discord webhooks.",
  list: { key: "workspace", lone: true },
  overridable: true,
  fields: {
    enabled: flag(),
    default: flag(true),
    workspace: text(),
    url: text(),
    timestamp: flag(),
    username: text(),
    "avatar-url": text(),
    "embed-title": text(),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
    ...tlsClientFields,
  },
  validate: (elements, context) => workspaceProblems("Discord", elements, context),
});

export const hipchat = defineSection({
  name: "hipchat",
  doc: "HipChat rooms.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text(),
    token: text("", { redacted: true }),
    room: text(),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
  },
  validate: ([element]) =>
    element?.enabled === true && element.url === "" ? inSection("must specify url") : undefined,
});

const slackFields = {
  enabled: flag(),
  default: flag(true),
  workspace: text(),
  url: text("", { redacted: true }),
  token: text("", { redacted: true }),
  channel: text(),
  // If the file sets no username, the webhook's own name is used.
  username: text("kapacitor", { lone: "" }),
  "icon-emoji": text(),
  global: globalField(),
  "state-changes-only": stateChangesOnlyField(),
  ...tlsClientFields,
};

export type SlackConfig = ValuesOf<typeof slackFields>;

export const slack = defineListSection({
  name: "slack",
  doc: "Slack webhooks and apps.",
  list: { key: "workspace", lone: true },
  overridable: true,
  fields: slackFields,
  validate: (elements, context) => workspaceProblems("Slack", elements, context),
});

export const talk = defineSection({
  name: "talk",
  doc: "Connection to a Talk room.",
  overridable: true,
  fields: { enabled: flag(), url: text("", { redacted: true }), author_name: text() },
  validate: ([element]) =>
    element?.enabled === true && element.url === "" ? inSection("must specify url") : undefined,
});

export const teams = defineSection({
  name: "teams",
  doc: "Connection to a Microsoft Teams channel.",
  overridable: true,
  fields: {
    enabled: flag(),
    "channel-url": text(),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
  },
  validate: ([element]) =>
    element?.enabled === true && element["channel-url"] === ""
      ? inSection("must specify channel-url")
      : undefined,
});

export const telegram = defineSection({
  name: "telegram",
  doc: "Connection to a Telegram bot.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text("https://api.telegram.org/bot"),
    token: text("", { redacted: true }),
    "chat-id": text(),
    "message-thread-id": text("", {
      numbers: true,
      later: true,
      doc: "ID of the forum topic within the chat.",
    }),
    "parse-mode": text("", {
      doc: "Message format: Markdown, MarkdownV2 or HTML. Default: plain text.",
    }),
    "disable-web-page-preview": flag(),
    "disable-notification": flag(),
    global: globalField(),
    "state-changes-only": stateChangesOnlyField(),
  },
  validate: ([element]) => needs(element, ["url", "token"]),
});

export const alerta = defineSection({
  name: "alerta",
  doc: "Connection to Alerta.",
  overridable: true,
  fields: {
    enabled: flag(),
    url: text(),
    "insecure-skip-verify": flag(),
    token: text("", { redacted: true }),
    "token-prefix": text("", {
      doc: "Prefix of the token in the Authorization header. Default: Bearer.",
    }),
    environment: text(),
    origin: text(),
    timeout: duration(0, {
      doc: "How long Alerta keeps an alert before it expires. Default: 24h.",
    }),
  },
  validate: ([element]) =>
    element?.enabled === true && element.url === "" ? inSection("must specify url") : undefined,
});
