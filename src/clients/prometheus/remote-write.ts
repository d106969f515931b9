/**
 * Encodes remote write 1.0 messages.
 *
 * Source: https://prometheus.io/docs/specs/prw/remote_write_spec/.
 */

import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { compareBytes } from "#lib/formats/json.ts";
import { storedBlock } from "#lib/formats/snappy.ts";

export interface WrittenSample {
  /** From `encodeLabels`, so that a series which is written again and again is encoded once. */
  readonly labels: Uint8Array;
  readonly ms: number;
  /** Without a value, the sample marks the series as stale. */
  readonly value?: number;
}

/** The bits of the NaN with which Prometheus marks the end of a series. */
const STALE = 0x7ff0_0000_0000_0002n;

const field = (writer: BinaryWriter, number: number): BinaryWriter =>
  writer.tag(number, WireType.LengthDelimited);

/** Leaves out empty labels, which Prometheus treats as absent. */
export function encodeLabels(labels: Readonly<Record<string, string>>): Uint8Array {
  const writer = new BinaryWriter();
  for (const [name, value] of Object.entries(labels).sort(([a], [b]) => compareBytes(a, b))) {
    if (value === "") continue;
    field(writer, 1).fork();
    field(writer, 1).string(name);
    field(writer, 2).string(value).join();
  }
  return writer.finish();
}

export function encodeWriteRequest(samples: readonly WrittenSample[]): Uint8Array<ArrayBuffer> {
  const writer = new BinaryWriter();
  for (const { labels, ms, value } of samples) {
    field(writer, 1).fork().raw(labels);
    field(writer, 2).fork().tag(1, WireType.Bit64);
    if (value === undefined) writer.fixed64(STALE);
    else writer.double(value);
    writer.tag(2, WireType.Varint).int64(ms).join().join();
  }
  return storedBlock(writer.finish());
}
