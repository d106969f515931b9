/** Target discovery for scrapers: static lists, files and DNS. */

import { errorMessage } from "#lib/errors.ts";
import { isRecord } from "#lib/is-record.ts";

export type Labels = Readonly<Record<string, string>>;

/**
 * Targets that share labels. As in Prometheus, labels that start with `__` control how they are
 * scraped.
 */
export interface TargetGroup {
  /** Addresses as `host:port`. */
  readonly targets: readonly string[];
  readonly labels: Labels;
}

/** Returns the labels that become tags. */
export function tagsOf(labels: Labels): ReadonlyMap<string, string> {
  const tags = Object.entries(labels);
  return new Map(tags.filter(([name, value]) => value !== "" && !name.startsWith("__")));
}

/** Puts an IPv6 address in brackets, so that a port can be appended. */
export function hostIn(host: string): string {
  return host.includes(":") && !host.startsWith("[") ? `[${host}]` : host;
}

export interface Discoverer {
  /** The refresh interval. Infinite for static targets. */
  readonly refreshMs: number;
  /**
   * Rejects if the whole source fails, in which case the known targets are kept. `onError` is
   * called for each file or name that fails.
   */
  find(onError: (problem: string) => void): Promise<readonly TargetGroup[]>;
}

export function namedTargets(group: TargetGroup): Discoverer {
  return { refreshMs: Number.POSITIVE_INFINITY, find: () => Promise.resolve([group]) };
}

/**
 * Combines the targets of several files or DNS names. A source that fails keeps its previous
 * targets.
 */
export class TargetSources {
  #known = new Map<string, readonly TargetGroup[]>();

  async find(
    sources: readonly string[],
    read: (source: string) => Promise<readonly TargetGroup[]>,
    onError: (problem: string) => void,
  ): Promise<readonly TargetGroup[]> {
    const known = this.#known;
    const found = sources.map(async (source) => {
      try {
        return [source, await read(source)] as const;
      } catch (error) {
        const problem = errorMessage(error);
        onError(problem.includes(source) ? problem : `${source}: ${problem}`);
        return [source, known.get(source) ?? []] as const;
      }
    });
    this.#known = new Map(await Promise.all(found));
    return [...this.#known.values()].flat();
  }
}

/**
 * Validates the content of a Prometheus file discovery file: `[{"targets": […], "labels": {…}}]`.
 * Throws if it is invalid.
 */
export function readTargetFile(value: unknown): readonly TargetGroup[] {
  if (!Array.isArray(value)) throw new Error("must hold a list of targets and labels");
  return value.map((group: unknown) => {
    const { targets, labels = {} } = (group ?? {}) as Partial<Record<keyof TargetGroup, unknown>>;
    const isList = Array.isArray(targets) && targets.every((target) => typeof target === "string");
    const isTable = isRecord(labels);
    if (!isList || !isTable)
      throw new Error("each element must have targets, a list, and perhaps labels");
    const texts = Object.entries(labels).map(([name, held]) => [name, String(held)] as const);
    return { targets, labels: Object.fromEntries(texts) };
  });
}

/** The subset of `node:dns/promises` that discovery uses. */
export interface Resolver {
  resolveSrv(name: string): Promise<readonly { readonly name: string; readonly port: number }[]>;
  resolve4(name: string): Promise<readonly string[]>;
  resolve6(name: string): Promise<readonly string[]>;
}

/**
 * Resolves a name to targets. `port` applies to A and AAAA records, while SRV records have their
 * own. Rejects if the lookup fails.
 */
export async function targetsByDns(
  name: string,
  type: string,
  port: number,
  resolver: Resolver,
): Promise<readonly string[]> {
  switch (type) {
    case "A":
      return (await resolver.resolve4(name)).map((address) => `${address}:${port}`);
    case "AAAA":
      return (await resolver.resolve6(name)).map((address) => `${hostIn(address)}:${port}`);
    default:
      return (await resolver.resolveSrv(name)).map((record) => `${record.name}:${record.port}`);
  }
}
