/** Messages of brokers as writes to the engine, many in one. */

import type { ChunkPlace, EngineHost, WriteOutcome } from "#engine/ports.ts";
import { ChainedCursor } from "#model/line-protocol/chained-cursor.ts";
import { SentPointsCursor } from "#model/line-protocol/structured-points.ts";
import { openWriteRequest } from "../prometheus/write-request.ts";
import { type JsonMapping, JsonPoints } from "./json-points.ts";

export interface Message {
  readonly topic: string;
  readonly value: Uint8Array;
  /** When it was written, ms since 1970: the time of points that have none. */
  readonly timeMs: number;
}

export type MessageFormat =
  | { readonly kind: "influx" }
  | { readonly kind: "json"; readonly mapping: JsonMapping }
  | { readonly kind: "prometheus" };

/** Of a write whose good points were taken, `refused.first` is the number of a message. */
export type MessageWriter = (
  messages: readonly Message[],
  place: ChunkPlace,
) => Promise<WriteOutcome>;

export function messageWriter(
  engine: Pick<EngineHost, "take" | "write">,
  format: MessageFormat,
): MessageWriter {
  if (format.kind === "influx") {
    return async (messages, place) => {
      const { body, times } = joined(messages);
      const chunk = { ...place, precision: "ns", body, times, keepsGood: true } as const;
      const outcome = await engine.write(chunk);
      if (outcome.kind !== "written" || outcome.refused === undefined) return outcome;
      const { first, ...others } = outcome.refused;
      const refused = { first: times.ends.findIndex((end) => first < end), ...others };
      return { ...outcome, refused };
    };
  }
  const json = format.kind === "json" ? new JsonPoints(format.mapping) : undefined;
  return (messages, place) =>
    engine.take({
      ...place,
      size: messages.reduce((sum, { value }) => sum + value.length, 0),
      open: (reading) =>
        new ChainedCursor(
          messages.map(({ topic, value, timeMs }) => () => {
            if (json === undefined) return openWriteRequest(value, reading);
            const now = { ms: timeMs, ns: 0 };
            return new SentPointsCursor(json.items(value), reading, (item) =>
              json.point(topic, item, now),
            );
          }),
        ),
    });
}

const NEWLINE = 10;

/** The lines of several messages. Those without a time get that of their message, so that who reads it again makes the same points. */
function joined(messages: readonly Message[]) {
  const length = messages.reduce((sum, { value }) => sum + value.length + 1, 0);
  const body = new Uint8Array(length);
  const ends: number[] = [];
  const ms: number[] = [];
  let at = 0;
  for (const { value, timeMs } of messages) {
    body.set(value, at);
    at += value.length;
    body[at++] = NEWLINE;
    ends.push(at);
    ms.push(timeMs);
  }
  return { body, times: { ends, ms } };
}
