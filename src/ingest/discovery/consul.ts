/**
 * Targets out of Consul's catalogue: every instance of every service, or of those that are named.
 *
 * Source: https://developer.hashicorp.com/consul/api-docs/catalog.
 */

import {
  type CloudRequest,
  cloudRequestJson,
  type RequestContext,
} from "#clients/cloud/request.ts";
import { memberAt, textAt, textsAt } from "#lib/formats/json-access.ts";
import { hostIn, type TargetGroup } from "../prometheus/targets.ts";

export interface ConsulSource {
  /** With scheme. */
  readonly server: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: NonNullable<CloudRequest["tls"]>;
  /** "" = that of the agent. */
  readonly datacenter: string;
  /** Empty: all. */
  readonly services: readonly string[];
  /** Between the tags of a service, in the label `tags`. */
  readonly tagSeparator: string;
}

export async function consulTargets(
  { server, headers, tls, datacenter, services, tagSeparator }: ConsulSource,
  asking: RequestContext,
): Promise<readonly TargetGroup[]> {
  const query = datacenter === "" ? "" : `?${new URLSearchParams({ dc: datacenter })}`;
  const ask = (path: string): Promise<unknown> =>
    cloudRequestJson({ server, headers, tls, path: `/v1/catalog/${path}${query}` }, asking);
  const known =
    services.length > 0 ? services : textsAt(await ask("services")).map(([name]) => name);
  const groups: TargetGroup[] = [];
  // One after the other: a catalogue may have thousands.
  for (const service of known) {
    const instances = await ask(`service/${encodeURIComponent(service)}`);
    for (const instance of Array.isArray(instances) ? instances : []) {
      const host = textAt(instance, "ServiceAddress") || textAt(instance, "Address");
      const tags: unknown = memberAt(instance, "ServiceTags");
      groups.push({
        targets: [`${hostIn(host)}:${textAt(instance, "ServicePort")}`],
        labels: {
          service,
          node: textAt(instance, "Node"),
          dc: textAt(instance, "Datacenter"),
          tags: Array.isArray(tags) ? tags.join(tagSeparator) : "",
        },
      });
    }
  }
  return groups;
}
