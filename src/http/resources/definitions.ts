/** `/definitions/check`: validates a set of definitions without storing them. An extension. */

import { checkSilence } from "#alert/silences/silence.ts";
import type { HandlerBody } from "#api/handlers.ts";
import { type DefinitionError, errorOf, taskSetErrors } from "#tasks/definition-set.ts";
import { badRequest } from "../errors.ts";
import { route } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { checkedSpec } from "./handlers.ts";
import { draftOf } from "./silences.ts";

export const definitions = [
  route("POST /definitions/check", async (call, services) => {
    const set = call.body;
    const isForced = call.query.force === true;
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
    return { problems };
  }),
];

/** An existing handler keeps its ID, even if a new handler could not use those characters. */
function checkHandler(body: HandlerBody, isForced: boolean, { handlers }: HttpServices): void {
  const [topic, id] = [body.topic ?? "", body.id ?? ""];
  const spec = checkedSpec(body, topic, handlers.get(topic, id));
  throwIfError(handlers.check(spec, isForced));
}

function throwIfError(problem: string | undefined): void {
  if (problem !== undefined) throw badRequest(problem);
}
