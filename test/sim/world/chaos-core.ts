/** A SWIM core that sometimes sends the smallest packets or saves early, which is rare but valid. */

import { PACKET_MIN } from "#cluster/limits.ts";
import { Core, type CoreSetup } from "#cluster/swim/core.ts";
import type { Entry } from "#cluster/swim/table.ts";

export class ChaosCore extends Core {
  readonly #deviates: () => boolean;

  constructor(setup: CoreSetup, deviates: () => boolean) {
    super(setup);
    this.#deviates = deviates;
  }

  override packetMax(entry: Entry): number {
    return this.#deviates() ? PACKET_MIN : super.packetMax(entry);
  }

  override persist(urgent: boolean): void {
    super.persist(urgent || this.#deviates());
  }
}
