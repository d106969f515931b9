/**
 * Where members are, and orders whose first members share no zone and no host while there is a choice.
 *
 * All members must order alike, so places count only when every member of the table says its zone: members of releases
 * without zones rank by scores alone.
 */

import { splitHostPort } from "../messages/ip.ts";
import type { MemberId, MemberView } from "../ports.ts";

interface FailureDomain {
  readonly host: string;
  readonly zone: string;
}

export class FailureDomains {
  readonly #domains = new Map<MemberId, FailureDomain>();
  /** Equal on members that order alike; empty where places change no order. */
  readonly text: string;

  constructor(members: readonly Pick<MemberView, "id" | "gossipAddress" | "zone">[]) {
    for (const { id, gossipAddress, zone } of members) {
      if (zone !== undefined) this.#domains.set(id, { host: hostOf(gossipAddress), zone });
    }
    const all = [...this.#domains.values()];
    const isUniform = (of: readonly string[]): boolean => [1, of.length].includes(new Set(of).size);
    const isPlain =
      all.length < members.length ||
      (isUniform(all.map(({ zone }) => zone)) && isUniform(all.map(({ host }) => host)));
    const said = [...this.#domains].map(([id, { host, zone }]) => JSON.stringify([id, host, zone]));
    this.text = isPlain ? "" : said.sort().join();
  }

  /** The first stays; each next one is the first that is in another zone than all before it, or else on another host. */
  spread(order: readonly MemberId[]): readonly MemberId[] {
    if (this.text === "") return order;
    const zones = new Set<string>();
    const hosts = new Set<string>();
    const spread = new Set<MemberId>();
    // A member that was passed over once stays unfit: places are only ever taken.
    for (const [wantsZone, wantsHost] of WISHES) {
      for (const member of order) {
        const { zone, host } = this.#of(member);
        if (spread.has(member) || (wantsZone && zones.has(zone)) || (wantsHost && hosts.has(host)))
          continue;
        spread.add(member);
        zones.add(zone);
        hosts.add(host);
      }
    }
    return [...spread];
  }

  /** The members that come first when the first of an order goes: alone, with its host, or with its zone. */
  heirs([first, ...others]: readonly MemberId[]): readonly MemberId[] {
    if (this.text === "" || first === undefined) return [];
    const lost = this.#of(first);
    const elsewhere = others.find((member) => this.#of(member).host !== lost.host);
    const far = others.find((member) => this.#of(member).zone !== lost.zone);
    const heirs = [others[0], elsewhere, far].filter((member) => member !== undefined);
    return [...new Set(heirs)];
  }

  #of(member: MemberId): FailureDomain {
    return this.#domains.get(member) ?? NOWHERE;
  }
}

const NOWHERE: FailureDomain = { host: "", zone: "" };

/** Another zone and another host, another zone, another host, anything. */
const WISHES = [
  [true, true],
  [true, false],
  [false, true],
  [false, false],
] as const;

function hostOf(address: string): string {
  return (splitHostPort(address)?.host ?? address).toLowerCase();
}
