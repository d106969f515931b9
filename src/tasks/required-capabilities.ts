/**
 * Lists the capabilities that a script needs: its nodes, properties and functions. See
 * `src/cluster/capabilities/capabilities.ts`.
 */

import {
  functionCapabilities,
  templateCapabilities,
} from "#alert/handlers/required-capabilities.ts";
import { type Capability, capabilityOf } from "#cluster/capabilities/capabilities.ts";
import { CRON_ZONE } from "#engine/batches/cron-times.ts";
import { needsVmalert } from "#engine/prometheus/label-templates.ts";
import type { PropertyCall, ScriptResult, TickValue } from "#tick/environment.ts";

/** The escalation properties that every inline handler accepts, named as in handler files. */
const ESCALATION_PROPERTIES: ReadonlySet<string> = new Set(["after", "repeat"]);

const namesZone = (arg: TickValue): boolean => arg.kind === "string" && CRON_ZONE.test(arg.value);

const isVmalertTemplate = (arg: TickValue): boolean =>
  arg.kind === "string" && needsVmalert(arg.value);

export function capabilitiesOfScript({
  nodes,
}: Pick<ScriptResult, "nodes">): readonly Capability[] {
  const capabilities = new Set<Capability>();
  const addFunctions = (values: readonly TickValue[]): void => {
    for (const value of values) {
      if (value.kind === "list") addFunctions(value.value);
      if (value.kind === "string")
        for (const capability of templateCapabilities(value.value)) capabilities.add(capability);
      if (value.kind !== "lambda") continue;
      for (const capability of functionCapabilities(value.value)) capabilities.add(capability);
    }
  };
  const addCalls = (of: string, calls: readonly PropertyCall[]): void => {
    for (const { name, written, args, calls: inner } of calls) {
      if (written !== undefined) capabilities.add("property url");
      if (name === "cron" && args.some(namesZone)) capabilities.add("cron zone");
      if (of === "queryProm" && args.some(isVmalertTemplate)) capabilities.add("vmalert templates");
      if (of.includes(".") && ESCALATION_PROPERTIES.has(name))
        capabilities.add(capabilityOf("handler-key", name));
      const path = `${of}.${name}`;
      capabilities.add(capabilityOf("node", path));
      addFunctions(args);
      addCalls(path, inner);
    }
  };
  for (const { type, args, calls } of nodes) {
    capabilities.add(capabilityOf("node", type.method));
    addFunctions(args);
    addCalls(type.method, calls);
  }
  return [...capabilities];
}
