/**
 * Finds the global handlers of an alert node when its task starts.
 *
 * A kind with `global = true` is added to every node that does not use that kind itself, so
 * `.email('boss@example.com')` replaces the global recipient. `state-changes-only` applies to the
 * whole node. For `global-once`, see `delivery/global-handler-dedup.ts`.
 */

import { isRecord } from "#lib/is-record.ts";
import type { PropertyCall } from "#tick/environment.ts";
import type { HandlerKind, HandlerServices } from "./handler.ts";
import type { HandlerKinds } from "./handler-kinds.ts";

export interface GlobalHandlers {
  readonly kinds: readonly HandlerKind[];
  readonly stateChangesOnly: boolean;
  /** True if these handlers skip events that another handler sends to the same receiver. */
  readonly isOnce: boolean;
}

export function globalHandlers(
  kinds: HandlerKinds,
  services: HandlerServices,
  calls: readonly PropertyCall[],
): GlobalHandlers {
  const named = new Set(calls.map((call) => call.name));
  const added: HandlerKind[] = [];
  const alert = services.section("alert");
  const isOnce = isRecord(alert) && alert["global-once"] === true;
  let stateChangesOnly = false;
  for (const kind of kinds.kinds()) {
    const flags =
      kind.globalSection === undefined ? undefined : flagsOf(services, kind.globalSection);
    if (flags === undefined || kind.tick === undefined) continue;
    // This applies to the whole node, even if the node uses the kind itself.
    stateChangesOnly ||= flags.stateChangesOnly;
    if (!named.has(kind.tick.property.name)) added.push(kind);
  }
  return { kinds: added, stateChangesOnly, isOnce };
}

/**
 * Returns the flags of a section that is enabled and global. In a list of sections, only the
 * default element counts.
 */
function flagsOf(
  services: HandlerServices,
  name: string,
): { readonly stateChangesOnly: boolean } | undefined {
  const section = services.section(name);
  const elements: readonly unknown[] = Array.isArray(section) ? section : [section];
  for (const element of elements) {
    if (!isRecord(element)) continue;
    if (element["enabled"] !== true || element["global"] !== true) continue;
    if (elements.length > 1 && element["default"] !== true) continue;
    return { stateChangesOnly: element["state-changes-only"] === true };
  }
  return undefined;
}
