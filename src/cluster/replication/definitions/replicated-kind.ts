/** The surroundings of replication, and the description of one kind of definitions. */

import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Kind, Store } from "#storage/store.ts";
import type { SyncAnswer, SyncRequest } from "../../calls/payloads/definition-payloads.ts";
import type { ClusterView, Rpc } from "../../ports.ts";
import type { Call } from "../../rpc/define-call.ts";
import type { ReplicationState } from "../kinds.ts";
import type { Definition } from "./definition-table.ts";

/** The surroundings that all kinds have in common. */
export interface ReplicationBase {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly store: Store;
  readonly rpc: Rpc;
  readonly membership: {
    view(): ClusterView;
    onChange(listener: (view: ClusterView) => void): void;
  };
}

/** One kind of definitions: its name, where it is kept, and how it travels. */
export interface ReplicatedKind<V> {
  /** Singular, for log lines and counters. */
  readonly noun: string;
  readonly definitions: Kind<Definition<V>>;
  readonly state: Kind<ReplicationState>;
  readonly push: Call<readonly Definition<V>[], null>;
  readonly sync: Call<SyncRequest, SyncAnswer<V>>;
  readonly encode: (definition: Definition<V>) => unknown;
  /** The name of a key in log lines. */
  readonly named: (key: string) => Readonly<Record<string, string>>;
  /** Does a member that was removed from its cluster keep them as its own? Else they are dropped. */
  readonly staysWhenRemoved: boolean;
}
