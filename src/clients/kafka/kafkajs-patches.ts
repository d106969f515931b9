/**
 * All patches to kafkajs internals. Import kafkajs through this file, so that they are applied.
 * `test/clients/kafkajs-patches.test.ts` fails if an upgrade changes what they rely on.
 */

import type { Cluster } from "kafkajs";
import RequestQueue from "kafkajs/src/network/requestQueue/index.js";

export { AssignerProtocol, Kafka, logLevel } from "kafkajs";
export { default as socketFactory } from "kafkajs/src/network/socketFactory.js";

/** The unpatched method. After the first response, it polls an empty queue every millisecond. */
export const originalScheduleCheck = RequestQueue.prototype.scheduleCheckPendingRequests;

RequestQueue.prototype.scheduleCheckPendingRequests = function (this: RequestQueue): void {
  // A request that is queued later schedules its own check.
  if (this.pending.length > 0) originalScheduleCheck.call(this);
};

type Lookup<Factory> = (api: number, definition: unknown) => Factory;

interface ClusterInternals<Factory> {
  readonly brokerPool: { createBroker: (options: object) => { lookupRequest: Lookup<Factory> } };
}

/**
 * Wraps the request factory of every API key, on all brokers that the cluster creates from now on.
 */
export function interceptRequests<Factory>(
  cluster: Cluster,
  wrap: (api: number, factory: Factory) => Factory,
): void {
  const { brokerPool } = cluster as unknown as ClusterInternals<Factory>;
  const create = brokerPool.createBroker;
  brokerPool.createBroker = (options) => {
    const broker = create(options);
    // kafkajs reassigns this property on every connect.
    let lookup = broker.lookupRequest;
    return Object.defineProperty(broker, "lookupRequest", {
      get: (): Lookup<Factory> => (api, definition) => wrap(api, lookup(api, definition)),
      set: (next: Lookup<Factory>) => {
        lookup = next;
      },
    });
  };
}
