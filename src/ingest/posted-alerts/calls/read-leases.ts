/**
 * `read-leases`: asks the other members how long senders vouch for alerts that have run out here.
 * A member that is cut off from a sender would otherwise resolve alerts that still fire.
 */

import { type Static, Type } from "@sinclair/typebox";
import type { ClusterView, Rpc } from "#cluster/ports.ts";
import { READ_TIMEOUT_MS } from "#cluster/replication/limits.ts";
import { defineCall } from "#cluster/rpc/define-call.ts";
import { callPeer, serve } from "#cluster/rpc/typed-calls.ts";
import { listOf, Text } from "#lib/decoder.ts";
import { POSTED_EXPIRED_AT_ONCE } from "../../limits.ts";

const PeerLease = Type.Object({
  id: Text,
  endsMs: Type.Number(),
  isRepeated: Type.Boolean(),
  /** The sender still posts other alerts to the member that responds. */
  isSenderActive: Type.Boolean(),
});
export type PeerLease = Static<typeof PeerLease>;

export const readLeases = defineCall({
  number: 33,
  name: "read-leases",
  request: Type.Object({ ids: listOf(Text, POSTED_EXPIRED_AT_ONCE) }),
  response: Type.Object({ leases: listOf(PeerLease, POSTED_EXPIRED_AT_ONCE) }),
});

export class PeerLeases {
  readonly #rpc: Rpc;
  readonly #membership: { view(): ClusterView };
  #local: (ids: readonly string[]) => readonly PeerLease[] = () => [];

  /** Call before RPC accepts connections. */
  constructor(rpc: Rpc, membership: { view(): ClusterView }) {
    this.#rpc = rpc;
    this.#membership = membership;
    serve(rpc, readLeases, (_from, { ids }) => ({ leases: this.#local(ids) }));
  }

  /** Sets the source of this member's responses. */
  provide(local: (ids: readonly string[]) => readonly PeerLease[]): void {
    this.#local = local;
  }

  /** Never rejects. Members that do not respond, such as those of older releases, are left out. */
  async read(ids: readonly string[]): Promise<readonly PeerLease[]> {
    const { members, localId } = this.#membership.view();
    const options = { payload: { ids }, timeoutMs: READ_TIMEOUT_MS };
    const responses = members
      .filter(({ id, status }) => id !== localId && status !== "left" && status !== "dead")
      .map(({ id }) => callPeer(this.#rpc, readLeases, id, options).catch(() => undefined));
    return (await Promise.all(responses)).flatMap((response) => response?.leases ?? []);
  }
}
