/** Measures the decoders of the hottest payloads and rows: `bun test/bench/codecs.ts`. */

import { Type } from "@sinclair/typebox";
import { TypeCompiler } from "@sinclair/typebox/compiler";
import { Value } from "@sinclair/typebox/value";
import { stateOf } from "#alert/event.ts";
import { decodeEntry, encodeEntry } from "#alert/history/entry.ts";
import { LevelSchema, Tags } from "#alert/schemas.ts";
import { deliverAlerts, encodeBatch } from "#delivery/ownership/calls/deliver-alerts.ts";
import { decimal, decoder, Integer, mapOf, nanoTime, Text, tuple } from "#lib/decoder.ts";
import { timeFromNanos } from "#lib/time.ts";
import { topicEvents } from "#storage/kinds/topic-events.ts";
import { memberId } from "#test/cluster/rpc/fake-network.ts";
import { sampleAlert } from "#test/delivery/ownership/sample-alert.ts";

/** Prints the CPU time of the best round. Each decoder is measured together with `JSON.parse`. */
function measure(name: string, text: string, decode: (text: string) => unknown, items = 1): void {
  const repeats = 10_000 / items;
  const rounds = Array.from({ length: 15 }, () => {
    const start = process.threadCpuUsage();
    for (let i = 0; i < repeats; i++) decode(text);
    const { user, system } = process.threadCpuUsage(start);
    return user + system;
  });
  console.log(`${name.padEnd(40)} ${Math.round(Math.min(...rounds) / 10)} ns per item`);
}

const hundred = <T>(item: T): T[] => Array.from({ length: 100 }, () => item);
const parseBatch = (text: string) => deliverAlerts.parseRequest(JSON.parse(text));
const stamp = { ...sampleAlert.time, level: 3 } as const;
const done = { kind: "done", topic: "t", id: "i", handler: "h", stamp, by: memberId(1) } as const;
const events = encodeBatch({ notices: [], events: hundred(sampleAlert), before: hundred(stamp) });
const messages = encodeBatch({ notices: hundred(done), events: [] });
measure("deliver-alerts: event", JSON.stringify(events), parseBatch, 100);
measure("deliver-alerts: done message", JSON.stringify(messages), parseBatch, 100);

const row = topicEvents.encode({ topic: "t", state: stateOf(sampleAlert) });
measure("topic_events row", row, topicEvents.decode);

const event = { ...sampleAlert, dataTime: sampleAlert.time, atMs: 1, fields: { value: 1.5 } };
const line = encodeEntry({ kind: "event", event: { ...event, previousLevel: 0, ends: [] } });
measure("history entry, hand-written", line, decodeEntry);
const decodeLine = decoder(
  tuple({
    kind: Text,
    topic: Text,
    id: Text,
    time: nanoTime(),
    dataTime: Type.Union([Type.Literal(0), nanoTime()]),
    atMs: Integer,
    level: LevelSchema,
    previousLevel: LevelSchema,
    duration: decimal(),
    message: Text,
    tags: Tags,
    name: Text,
    taskName: Text,
    fields: mapOf(Type.Union([Text, Type.Number(), Type.Boolean()])),
  }),
);
measure("history entry, schema", line, (text) => decodeLine(JSON.parse(text)));

const small = '{"id":"i","time":"1500000000123456789"}';
const decode = decoder(Type.Object({ id: Text, time: nanoTime() }));
const time = Type.Transform(Type.String({ pattern: "^-?\\d{1,30}$" }))
  .Decode((nanos) => timeFromNanos(BigInt(nanos)))
  .Encode(String);
const schema = Type.Object({ id: Text, time });
const check = TypeCompiler.Compile(schema);
measure("small row, decoder", small, (text) => decode(JSON.parse(text)));
measure("small row, TypeBox's Clean and Decode", small, (text) =>
  check.Decode(Value.Clean(schema, JSON.parse(text))),
);
