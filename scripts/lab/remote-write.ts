/** Decodes remote write 1.0 requests, including the staleness markers that ingestion leaves out. */

import { BinaryReader } from "@bufbuild/protobuf/wire";
import { unpackBlock } from "#lib/formats/snappy.ts";

export interface ReceivedSample {
  readonly labels: Readonly<Record<string, string>>;
  readonly ms: number;
  readonly value: number | "stale";
}

const BYTES_MAX = 64 * 1024 * 1024;
const STALE = 0x7ff0_0000_0000_0002n;

function* messagesIn(bytes: Uint8Array): Generator<readonly [field: number, content: Uint8Array]> {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) yield [reader.tag()[0], reader.bytes()];
}

export function countSeries(body: Uint8Array): number {
  return [...messagesIn(unpackBlock(body, BYTES_MAX))].length;
}

export function decodeWriteRequest(body: Uint8Array): readonly ReceivedSample[] {
  return [...messagesIn(unpackBlock(body, BYTES_MAX))].flatMap(([, series]) => {
    const labels: Record<string, string> = {};
    const samples: ReceivedSample[] = [];
    for (const [field, content] of messagesIn(series)) {
      if (field === 1) {
        const [name = "", value = ""] = messagesIn(content).map(([, text]) => Buffer.from(text));
        labels[String(name)] = String(value);
        continue;
      }
      const view = new DataView(content.buffer, content.byteOffset + 1);
      const value = view.getBigUint64(0, true) === STALE ? "stale" : view.getFloat64(0, true);
      samples.push({ labels, value, ms: Number(new BinaryReader(content.subarray(10)).int64()) });
    }
    return samples;
  });
}
