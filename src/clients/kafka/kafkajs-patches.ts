/**
 * The library, mended: after each answer a connection looked a thousand times a second whether
 * requests wait in it.
 */

import RequestQueue from "kafkajs/src/network/requestQueue/index.js";

export { AssignerProtocol, Kafka, logLevel } from "kafkajs";
export { default as socketFactory } from "kafkajs/src/network/socketFactory.js";

const { scheduleCheckPendingRequests: lookLater } = RequestQueue.prototype;
RequestQueue.prototype.scheduleCheckPendingRequests = function (this: RequestQueue): void {
  // A request that has to wait later starts the next look itself.
  if (this.pending.length > 0) lookLater.call(this);
};
