/** Applies a configuration override that an operator made for all members. */

import type { SettingsChange } from "#cluster/calls/change-settings.ts";
import { readAction } from "#config/overrides/override-action.ts";
import type { ConfigService } from "#config/overrides/overrides.ts";

/** Resolves with the error, or "" on success. */
export async function changeOwnSettings(
  overrides: ConfigService,
  { section, element, action: given }: SettingsChange,
): Promise<string> {
  if (!overrides.isEnabled) return "[config-override] is not enabled there";
  const action = readAction(given);
  if (typeof action === "string") return action;
  const outcome = await overrides.update({ section, element }, action);
  return outcome.kind === "done" ? "" : outcome.error;
}
