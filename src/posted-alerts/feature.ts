/** What posted alerts offer to their callers. */

import type { CheckIns } from "./check-ins.ts";
import type { ReceivedAlerts } from "./received-alerts.ts";

export interface PostedAlertFeature {
  /** Receives alerts from Alertmanager clients. */
  readonly receivedAlerts: Pick<
    ReceivedAlerts,
    "hasCapacity" | "take" | "edit" | "refresh" | "read" | "endsMs" | "levelOf" | "isUnconfirmed"
  >;
  readonly checkIns: Pick<
    CheckIns,
    | "record"
    | "start"
    | "delete"
    | "list"
    | "declare"
    | "undeclare"
    | "declarations"
    | "declarationOf"
  >;
}
