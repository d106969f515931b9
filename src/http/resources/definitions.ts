/** `/definitions/check`: validates a set of definitions without storing them. An extension. */

import { type Static, Type } from "@sinclair/typebox";
import { checkSilence } from "#alert/silences/silence.ts";
import { type DefinitionError, errorOf, TaskSet, taskSetErrors } from "#tasks/definition-set.ts";
import { checked } from "#tasks/request-body.ts";
import { badRequest } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { checkedSpec, HandlerBody } from "./handlers.ts";
import { draftOf, SilenceBody } from "./silences.ts";

const DefinitionSet = Type.Object({
  ...TaskSet.properties,
  handlers: Type.Optional(Type.Array(HandlerBody)),
  silences: Type.Optional(Type.Array(SilenceBody)),
  plans: Type.Optional(Type.Array(Type.Unknown())),
  people: Type.Optional(Type.Array(Type.Unknown())),
  rotas: Type.Optional(Type.Array(Type.Unknown())),
});

export const definitions = defineResource({
  name: "definitions",
  doc: "Validation of templates, tasks, handlers, silences, people and rotas.",
  routes: [
    {
      method: "POST",
      path: "/definitions/check",
      summary:
        "Validates a set of related definitions, and lists those that would be rejected. Nothing is stored.",
      body: DefinitionSet,
      query: { force: "true: accepts handlers whose services are not configured." },
      responses: {
        200: '{"problems": [{"kind", "id", "error"}]}. The id is TOPIC/ID for a handler, and the index for a silence',
        400: "error",
      },
      handler: check,
    },
  ],
});

async function check(call: RouteRequest, services: HttpServices): Promise<Response> {
  const set = checked(DefinitionSet, await jsonOf(call.request));
  const isForced = call.query.get("force") === "true";
  const { handlers = [], silences = [], plans = [], people = [], rotas = [] } = set;
  const problems: readonly DefinitionError[] = [
    ...taskSetErrors(set, services),
    ...handlers.flatMap((handler) =>
      errorOf("handler", `${handler.topic ?? ""}/${handler.id ?? ""}`, () =>
        checkHandler(handler, isForced, services),
      ),
    ),
    ...silences.flatMap((silence, number) =>
      errorOf("silence", String(number), () => {
        const now = services.clock.now();
        throwIfError(checkSilence(draftOf(silence, now), now));
      }),
    ),
    ...plans.flatMap((plan) => {
      const id = String(Reflect.get(Object(plan), "id") ?? "");
      return errorOf("plan", id, () => throwIfError(services.plans.check(plan)));
    }),
    ...services.oncall.check({ people, rotas }),
  ];
  return jsonResponse({ problems });
}

/** An existing handler keeps its ID, even if a new handler could not use those characters. */
function checkHandler(
  body: Static<typeof HandlerBody>,
  isForced: boolean,
  { handlers }: HttpServices,
): void {
  const [topic, id] = [body.topic ?? "", body.id ?? ""];
  const spec = checkedSpec(body, topic, handlers.get(topic, id));
  throwIfError(handlers.check(spec, isForced));
}

function throwIfError(problem: string | undefined): void {
  if (problem !== undefined) throw badRequest(problem);
}
