/** Stand-ins for what is connected late in the startup, while handlers are attached but nothing is sent yet. */

import type { Ownership } from "#ownership/contract.ts";
import type { DeliveryContext } from "../context.ts";

export const UNCONNECTED: Ownership = {
  publish() {},
  repeated: (event) => event,
  openInline() {},
  closeInline() {},
  taskStopped() {},
  partitionLost() {},
  renumberInline() {},
  pending: () => 0,
  isOwner: () => true,
  isHomeOwner: () => true,
  isFirstOwner: () => true,
  isAlone: () => true,
  isShared: () => false,
  isReady: () => false,
  epoch: 0,
  hasStalledSince: () => false,
  mayBePartitioned: () => false,
  peersKeepLog: () => true,
  canPass: () => false,
  sendFinished() {},
  sendThrottled() {},
  settled: () => Promise.resolve(),
  forgetTopic() {},
  forgetAlert() {},
  sendDeferred() {},
  resend() {},
  lastSent: () => undefined,
  isSending: () => false,
  hasSharedEvents: () => false,
  unaccepted: () => undefined,
  holds: () => false,
};

export const UNCONNECTED_CONTEXT = {
  ownership: UNCONNECTED,
  others: {
    refresh: async () => {},
    hasLegacyOwner: () => false,
    omitSilentRecoveries: () => true,
  },
  inhibition: { inhibits: () => false, version: 0 },
  confirmation: { isUnconfirmed: () => false, version: () => 0 },
  routing: {
    hasRoutes: false,
    isRouted: () => false,
    attachRotas() {},
    attachHandler() {},
    replacesGlobals: () => false,
    routeOf: () => undefined,
    routesOf: () => [],
    emptyReceiversOf: () => [],
    inhibitorOf: () => undefined,
    inhibitionVersion: 0,
    mutingIntervals: () => [],
  },
} satisfies Partial<DeliveryContext>;
