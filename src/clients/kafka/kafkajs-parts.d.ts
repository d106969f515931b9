/** Type declarations for internal modules of kafkajs. */

declare module "kafkajs/src/network/requestQueue/index.js" {
  export default class RequestQueue {
    readonly pending: readonly unknown[];
    scheduleCheckPendingRequests(): void;
  }
}

declare module "kafkajs/src/network/socketFactory.js" {
  export default function socketFactory(): import("kafkajs").ISocketFactory;
}
