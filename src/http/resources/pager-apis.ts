/** `/v2/enqueue` and `/v2/alerts`: the APIs of PagerDuty and Opsgenie that receive alerts. */

import type { PagerDutyEvent } from "#api/pager-apis.ts";
import { uuid4 } from "#lib/uuid.ts";
import { PAGER_BODY_BYTES_MAX } from "#posted-alerts/limits.ts";
import { labelsOf } from "../alertmanager/check-in-request.ts";
import { badRequest } from "../errors.ts";
import { bodyOf } from "../middleware/validate.ts";
import { type Integration, integrationOf } from "../pagers/integration.ts";
import {
  acknowledgeAlert,
  annotateAlert,
  type PagerAlertName,
  resolveAlert,
  triggerAlert,
} from "../pagers/pager-alerts.ts";
import { fromOpsgenie, fromPagerDuty, textOf } from "../pagers/pager-bodies.ts";
import { type RouteRequest, routesUsing, type WithParams } from "../route.ts";
import type { Services } from "../services.ts";

type Uses = Services<"alerts" | "prometheus" | "users">;
const route = routesUsing<Uses>();

const PAGERDUTY = { ...bodyOf("event"), bytesMax: PAGER_BODY_BYTES_MAX, hasSecrets: true } as const;
const OPSGENIE = { ...bodyOf("alert"), bytesMax: PAGER_BODY_BYTES_MAX, before: genieIntegration };

export const pagerApis = [
  route(
    "POST /v2/enqueue",
    ({ body, query, request }, services) => {
      const key = body.routing_key || request.headers.get("x-routing-key");
      return enqueue(key, body, query.label, services);
    },
    PAGERDUTY,
  ),
  route(
    "POST /integration/:key/enqueue",
    ({ body, params, query }, services) => enqueue(params.key, body, query.label, services),
    PAGERDUTY,
  ),
  route(
    "POST /v2/alerts",
    (call, services) =>
      genieResult(services, (requestId) => {
        const { body, query } = call;
        const integration = genieIntegration(call, services);
        const name = { integration, dedupKey: textOf(body.alias) || requestId };
        return triggerAlert(name, fromOpsgenie(body), labelsOf(query.label), services);
      }),
    OPSGENIE,
  ),
  route(
    "POST /v2/alerts/:alias/acknowledge",
    (call, services) => {
      const draft = { user: textOf(call.body.user), note: textOf(call.body.note) };
      return genieResult(services, () =>
        acknowledgeAlert(genieAlert(call, services), draft, services),
      );
    },
    OPSGENIE,
  ),
  route(
    "POST /v2/alerts/:alias/close",
    (call, services) =>
      genieResult(services, () => resolveAlert(genieAlert(call, services), services)),
    OPSGENIE,
  ),
  route(
    "POST /v2/alerts/:alias/notes",
    (call, services) => annotate(call, "note", call.body.note, services),
    OPSGENIE,
  ),
  route(
    "PUT /v2/alerts/:alias/message",
    (call, services) => annotate(call, "summary", call.body.message, services),
    OPSGENIE,
  ),
  route(
    "PUT /v2/alerts/:alias/description",
    (call, services) => annotate(call, "description", call.body.description, services),
    OPSGENIE,
  ),
];

async function enqueue(
  key: unknown,
  body: PagerDutyEvent,
  labels: Parameters<typeof labelsOf>[0],
  services: Uses,
): Promise<{ status: string; message: string; dedup_key: string }> {
  const integration = integrationOf(key, "routing_key", services);
  const [action, given] = [body.event_action, textOf(body.dedup_key)];
  if (given === "" && action !== "trigger")
    throw badRequest(`dedup_key is required to ${action} an alert`);
  const name = { integration, dedupKey: given || uuid4(services.random) };
  if (action === "trigger")
    await triggerAlert(name, fromPagerDuty(body), labelsOf(labels), services);
  else if (action === "resolve") await resolveAlert(name, services);
  else await acknowledgeAlert(name, { user: "", note: "" }, services);
  return { status: "success", message: "Event processed", dedup_key: name.dedupKey };
}

type AliasCall = RouteRequest & WithParams<"alias">;

interface GenieResult {
  readonly result: string;
  /** In seconds. */
  readonly took: number;
  readonly requestId: string;
}

function genieIntegration({ request, search }: RouteRequest, services: Uses): Integration {
  const header = /^GenieKey\s+(.+)$/i.exec(request.headers.get("authorization") ?? "")?.[1];
  const where = 'the header "Authorization: GenieKey KEY"';
  return integrationOf(header ?? search.get("apiKey"), where, services);
}

function genieAlert(call: AliasCall, services: Uses): PagerAlertName {
  return { integration: genieIntegration(call, services), dedupKey: textOf(call.params.alias) };
}

function annotate(
  call: AliasCall,
  annotation: string,
  text: unknown,
  services: Uses,
): Promise<GenieResult> {
  return genieResult(services, () =>
    annotateAlert(genieAlert(call, services), annotation, textOf(text), services),
  );
}

/** Unlike Opsgenie, it responds only when the work is done, but with the text that clients expect. */
async function genieResult(
  { clock, random }: Uses,
  work: (requestId: string) => Promise<void>,
): Promise<GenieResult> {
  const [requestId, startMs] = [uuid4(random), clock.monoMs()];
  await work(requestId);
  const took = Math.round(clock.monoMs() - startMs) / 1000;
  return { result: "Request will be processed", took, requestId };
}
