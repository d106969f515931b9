/** What routes offer to their callers. */

import type { DefinitionServices } from "#apply/ports.ts";
import type { ClusterHandlerStates } from "#delivery/replication/cluster-handler-states.ts";
import type { RouteService } from "#delivery/routes/route-service.ts";

export interface RouteFeature {
  readonly routes: DefinitionServices["routes"] &
    Pick<RouteService, "inhibition" | "routedLabels" | "topics">;
  readonly handlerStates: Pick<ClusterHandlerStates, "read">;
}
