/** The packages' check that the running servers have the space to upgrade their databases. */

import { UPGRADE_SPACE_FACTOR } from "#storage/limits.ts";
import { SCHEMA_VERSION } from "#storage/upgrade/step.ts";
import script from "./check-space.sh" with { type: "text" };

export const CHECK_SPACE = script
  .replace("@SCHEMA_VERSION@", String(SCHEMA_VERSION))
  .replace("@SPACE_FACTOR@", String(UPGRADE_SPACE_FACTOR));
