/** Replaces `Ownership` during startup, when handlers are attached but nothing is sent yet. */

import type { Ownership } from "#ownership/contract.ts";

export const UNCONNECTED: Ownership = {
  publish() {},
  repeated: (event) => event,
  openInline() {},
  closeInline() {},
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
  sendFinished() {},
  settled: () => Promise.resolve(),
  forgetTopic() {},
  sendDeferred() {},
  resend() {},
  lastSent: () => undefined,
  isSending: () => false,
  holds: () => false,
};
