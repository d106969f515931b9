/** Storage tables for replication: versioned definitions, and the cluster that they belong to. */

import { jsonCodec, type TableCodec } from "#storage/store.ts";
import { encodeDefinition, type Fields } from "../calls/payloads/definition-payloads.ts";
import { readShared } from "../calls/payloads/shared-payloads.ts";
import { decodePayload, encodePayload } from "../rpc/codec.ts";
import { wireCount, wireRecord, wireText } from "../rpc/define-call.ts";
import type { Definition } from "./definitions/definition-table.ts";

/** Keyed by `KIND/ID`. Holds every kind declared with `lib/shared-records.ts`. */
export const sharedRecords: TableCodec<Definition<Fields>> = definitionKind(
  "shared_records",
  encodeDefinition,
  readShared,
);

export function definitionKind<V>(
  name: string,
  encode: (definition: Definition<V>) => unknown,
  read: (input: unknown) => Definition<V>,
): TableCodec<Definition<V>> {
  return {
    name,
    encode: (definition) => encodePayload(encode(definition)),
    decode: (text) => read(decodePayload(new TextEncoder().encode(text), true)),
  };
}

export interface ReplicationState {
  /**
   * The cluster that the definitions belong to. A different ID in the view means that this member
   * has joined a cluster or was removed.
   */
  readonly clusterId: string;
  /** Time of the last successful sync in wall-clock ms, or 0 if there was none. */
  readonly contactAt: number;
  /** True if that cluster had other members. */
  readonly shared: boolean;
}

/** Key of the only row in a replication state table. */
export const REPLICATION_STATE = "state";

export const sharedState = stateKind("shared_replication");

export function stateKind(name: string): TableCodec<ReplicationState> {
  return jsonCodec(name, (input) => {
    const raw = wireRecord(input, "replication state");
    return {
      clusterId: wireText(raw["clusterId"], "clusterId"),
      contactAt: wireCount(raw["contactAt"], "contactAt"),
      shared: raw["shared"] === true,
    };
  });
}
