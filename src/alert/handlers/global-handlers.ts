/**
 * Finds the global handlers of an alert node when its task starts.
 *
 * A kind with `global = true` is added to every node that does not use that kind itself, so
 * `.email('boss@example.com')` replaces the global recipient. `state-changes-only` applies to the
 * whole node. For `global-once`, see `delivery/handlers/global-handler-dedup.ts`.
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
    const element = globalElement(services, kind);
    if (element === undefined || kind.tick === undefined) continue;
    // This applies to the whole node, even if the node uses the kind itself.
    stateChangesOnly ||= element["state-changes-only"] === true;
    if (!named.has(kind.tick.property.name)) added.push(kind);
  }
  return { kinds: added, stateChangesOnly, isOnce };
}

/** Returns the options of a kind's global handler. Most kinds need none. */
export function globalOptionsOf(services: HandlerServices, kind: HandlerKind): Element | undefined {
  const element = globalElement(services, kind);
  return element && kind.globalOptions?.(element);
}

type Element = Readonly<Record<string, unknown>>;

/**
 * Returns a section that is enabled and global. In a list of sections, only the default element
 * counts, unless handlers select the element by name.
 */
function globalElement(services: HandlerServices, kind: HandlerKind): Element | undefined {
  if (kind.globalSection === undefined) return undefined;
  const section = services.section(kind.globalSection);
  const elements: readonly unknown[] = Array.isArray(section) ? section : [section];
  if (!elements.some(isGlobal)) return undefined;
  const isUsable = (element: Element): boolean =>
    kind.globalOptions !== undefined ||
    (element["enabled"] === true && (elements.length === 1 || element["default"] === true));
  return elements.filter(isGlobal).find(isUsable);
}

function isGlobal(element: unknown): element is Element {
  return isRecord(element) && element["global"] === true;
}
