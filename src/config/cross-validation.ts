/** Contradictions between sections that are valid by themselves. */

import type { Draft } from "./decode.ts";
import type { ConfigDraft } from "./read-file.ts";
import type { Problem } from "./section.ts";
import { addressProblem, splitAddress } from "./sections/shared.ts";

export interface SectionProblem extends Problem {
  readonly section: string;
}

interface Listener {
  readonly section: string;
  readonly element: number;
  readonly host: string;
  readonly port: number;
}

/** Two parts that want one port and cannot both start: nothing else would say which two. */
export function portProblems(draft: ConfigDraft): Iterable<SectionProblem> {
  const { http, gossip, rpc, udp } = listenersOf(draft);
  return [
    ...clashes([...http, ...gossip]),
    ...clashes([...http, ...rpc]),
    ...clashes([...gossip, ...udp]),
  ];
}

function listenersOf(draft: ConfigDraft) {
  const hostname = String(elementsOf(draft, "")[0]?.["hostname"] ?? "");
  const of = (section: string, emptyHost = ""): readonly Listener[] =>
    elementsOf(draft, section).flatMap((values, element) => {
      const address = String(values["bind-address"] ?? "");
      if (values["enabled"] === false || addressProblem(address) !== undefined) return [];
      const { host, port } = splitAddress(address);
      return port === 0 ? [] : [{ section, element, host: host || emptyHost, port }];
    });
  return {
    http: of("http"),
    gossip: of("cluster", hostname),
    rpc: of("rpc", hostname),
    udp: of("udp"),
  };
}

function* clashes(listeners: readonly Listener[]): Generator<SectionProblem, void> {
  for (const [i, { section, element, host, port }] of listeners.entries()) {
    const other = listeners
      .slice(0, i)
      .find((one) => one.port === port && (one.host === host || isAny(one.host) || isAny(host)));
    if (other === undefined) continue;
    const text = `${section}: bind-address: port ${port} is that of [${other.section}] bind-address`;
    yield { section, element, text };
  }
}

const isAny = (host: string): boolean => ["", "0.0.0.0", "::"].includes(host);

/** Settings that do nothing because another section lacks theirs; a start goes on. */
export function idleSettings(draft: ConfigDraft): readonly string[] {
  const [http = {}] = elementsOf(draft, "http");
  const [auth = {}] = elementsOf(draft, "auth");
  const unsigned = elementsOf(draft, "influxdb").filter(
    (element) => element["enabled"] === true && element["http-shared-secret"] === true,
  );
  const { gossip, rpc } = listenersOf(draft);
  return [
    // A member that is alone runs all the same.
    ...[...clashes([...gossip, ...rpc])].map(({ text }) => `${text}; no members can be added`),
    ...(auth["enabled"] === true && http["auth-enabled"] === false
      ? ["[auth] enabled asks nobody for a password while [http] auth-enabled is off"]
      : []),
    ...(http["shared-secret"] === "" ? unsigned : []).map(
      ({ name }) =>
        `[[influxdb]] ${JSON.stringify(name)}: http-shared-secret has no effect: [http] shared-secret is empty`,
    ),
  ];
}

function elementsOf(draft: ConfigDraft, section: string): readonly Draft[] {
  const value = draft.get(section);
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}
