/**
 * Encodes the series `ALERTS` of one rule as remote write messages.
 *
 * Source: https://prometheus.io/docs/specs/prw/remote_write_spec/.
 */

import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { ActiveAlert } from "#engine/prometheus/rule-report.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { storedBlock } from "#lib/formats/snappy.ts";
import { PROM_WRITE_SERIES_MAX } from "./limits.ts";

type Labels = readonly (readonly [name: string, value: string])[];

/** The bits of the NaN with which Prometheus marks the end of a series, and those of 1.0. */
const STALE = 0x7ff0_0000_0000_0002n;
const ONE = 0x3ff0_0000_0000_0000n;

export class AlertSeries {
  /** The series of the previous evaluation. Those that disappear are marked as stale. */
  #previous: ReadonlyMap<string, Labels> = new Map();

  /** Returns the request bodies for one evaluation. */
  encode(ms: number, active: readonly ActiveAlert[]): readonly Uint8Array<ArrayBuffer>[] {
    const current = new Map(active.map(labelsOf).map((labels) => [JSON.stringify(labels), labels]));
    const samples = [...current.values()].map((labels) => ({ labels, bits: ONE }));
    for (const [key, labels] of this.#previous) {
      if (!current.has(key)) samples.push({ labels, bits: STALE });
    }
    this.#previous = current;
    const chunks = Map.groupBy(samples, (_, i) => Math.floor(i / PROM_WRITE_SERIES_MAX));
    return [...chunks.values()].map((chunk) => {
      const writer = new BinaryWriter();
      for (const { labels, bits } of chunk) writeSeries(writer, labels, bits, ms);
      return storedBlock(writer.finish());
    });
  }
}

function labelsOf({ tags, level }: ActiveAlert): Labels {
  const all = { ...tags, __name__: "ALERTS", alertstate: level === 0 ? "pending" : "firing" };
  return Object.entries(all)
    .filter(([, value]) => value !== "")
    .sort(([a], [b]) => compareBytes(a, b));
}

function writeSeries(writer: BinaryWriter, labels: Labels, bits: bigint, ms: number): void {
  const field = (number: number): BinaryWriter => writer.tag(number, WireType.LengthDelimited);
  field(1).fork();
  for (const [name, value] of labels) {
    field(1).fork();
    field(1).string(name);
    field(2).string(value).join();
  }
  field(2).fork().tag(1, WireType.Bit64).fixed64(bits).tag(2, WireType.Varint).int64(ms).join();
  writer.join();
}
