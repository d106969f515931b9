/**
 * Decides which clusters may add this server without a token, key or join secret: any cluster while
 * the server is new, and otherwise only the one that it last belonged to.
 */

import { type Static, Type } from "@sinclair/typebox";
import type { ClusterView } from "#cluster/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { jsonCodec, put, type Store } from "#storage/store.ts";

const History = Type.Object({
  /** 0 if the server first started with a release that did not record it. */
  firstStartMs: Type.Number(),
  lastCluster: Type.Optional(Type.String()),
});
type History = Static<typeof History>;

export const joinHistoryTable = jsonCodec("join_history", History);

const ROW = "state";

interface JoinHistoryDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  readonly isFirstStart: boolean;
}

export class JoinHistory {
  /** True if there are definitions or overrides from the API. It is set once those can be read. */
  isInUse = (): boolean => true;
  readonly #deps: JoinHistoryDeps;
  #history: History;

  constructor(deps: JoinHistoryDeps) {
    const { clock, isFirstStart, store } = deps;
    const stored = store.table(joinHistoryTable).get(ROW);
    this.#deps = deps;
    this.#history = stored ?? { firstStartMs: isFirstStart ? clock.now().ms : 0 };
    if (stored === undefined && isFirstStart) this.#save();
  }

  get isNew(): boolean {
    return this.#deps.clock.now().ms - this.#history.firstStartMs < DAY_MS && !this.isInUse();
  }

  admits(clusterId: string): boolean {
    return clusterId === this.#history.lastCluster || this.isNew;
  }

  /** Call it with the view at startup, and after each change. */
  record({ clusterId, initialized }: Pick<ClusterView, "clusterId" | "initialized">): void {
    if (!initialized || clusterId === this.#history.lastCluster) return;
    this.#history = { ...this.#history, lastCluster: clusterId };
    this.#save();
  }

  /** After a failure and a restart, the server needs a token. */
  #save(): void {
    const { log, store } = this.#deps;
    store
      .commit([put(joinHistoryTable, ROW, this.#history)])
      .catch((error: unknown) =>
        log.error("failed to store the join history", { err: errorMessage(error) }),
      );
  }
}
