/** The plans of all simulators. */

import { HISTORY_PLANS } from "./histories/replay.ts";
import { LATE_DATA_PLANS } from "./late-data/replay.ts";
import { MISSED_PAGES_PLAN } from "./missed-pages/replay.ts";
import { ONCALL_PLAN } from "./oncall/replay.ts";
import { PAGING_PLANS } from "./paging/replay.ts";
import { REFERENCE_PLANS } from "./reference/replay.ts";
import { CLUSTER_PLANS } from "./replay.ts";
import type { SimPlan } from "./sim-plan.ts";

export const PLANS: readonly SimPlan[] = [
  ...CLUSTER_PLANS,
  ...HISTORY_PLANS,
  ...REFERENCE_PLANS,
  ...LATE_DATA_PLANS,
  ...PAGING_PLANS,
  ONCALL_PLAN,
  MISSED_PAGES_PLAN,
];
