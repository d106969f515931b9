/** The supported types of integration. A receiver lists those of a type under `TYPE_configs`. */

import type { ReceiverType } from "./receiver-type.ts";
import { webhook } from "./webhook.ts";

export const RECEIVER_TYPES = { webhook } satisfies Record<string, ReceiverType>;

export type ReceiverTypeName = keyof typeof RECEIVER_TYPES;

export function isReceiverType(name: string): name is ReceiverTypeName {
  return Object.hasOwn(RECEIVER_TYPES, name);
}
