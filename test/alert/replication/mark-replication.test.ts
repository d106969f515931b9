import { expect, test } from "bun:test";
import type { MarkChange } from "#alert/history/mark.ts";
import { MarkService } from "#alert/history/mark-service.ts";
import { markRecords } from "#alert/replication/calls/mark-payloads.ts";
import { pushMarks } from "#alert/replication/calls/push-marks.ts";
import { MARKS } from "#alert/replication/record-codecs.ts";
import { marks as kind } from "#alert/tables/marks.ts";
import { WireError } from "#cluster/ports.ts";
import { RecordReplication } from "#cluster/replication/record-replication.ts";
import { VirtualClock } from "#lib/clock.ts";
import { silentLog } from "#lib/log.ts";
import { SeededRandom } from "#lib/random.ts";
import { StoredRecords } from "#storage/stored-records.ts";
import { FakeNetwork } from "#test/cluster/rpc/fake-network.ts";
import { MemoryStore } from "#test/support/memory-store.ts";

/** `aheadMs`: of the second one's clock. */
function twoMembers(aheadMs = 0) {
  const network = new FakeNetwork();
  const site = (n: number) => {
    const clock = new VirtualClock({ ms: n === 2 ? aheadMs : 0, ns: 0 });
    const member = network.add(n);
    const store = new StoredRecords(new MemoryStore(), kind);
    const service = new MarkService({ store, random: new SeededRandom(n), log: silentLog });
    const parts = { clock, log: silentLog, rpc: member, membership: member };
    const replication = new RecordReplication(parts, service, MARKS);
    replication.open();
    return { member, service, replication };
  };
  const [a, b] = [site(1), site(2)];
  for (const { member } of [a, b]) member.join("cluster", [1, 2]);
  network.link(a.member, b.member);
  return { a, b };
}

type Site = ReturnType<typeof twoMembers>["a"];

async function mark({ service }: Site, text: string): Promise<string> {
  const edit = await service.create({ text, user: "", time: { ms: 0, ns: 0 } });
  return edit.kind === "done" ? edit.mark.id : "";
}
const texts = ({ service }: Site): string[] => service.list().map(({ text }) => text);

test("a mark is on all members before the answer, and so is its removal", async () => {
  const { a, b } = twoMembers();
  const id = await mark(a, "outage");
  expect(texts(b)).toEqual(["outage"]);
  await b.service.remove(id);
  expect(texts(a)).toEqual([]);
});

test("a mark of now is at the same moment on a member whose clock is ahead, one of a time is at that time", async () => {
  const { a, b } = twoMembers(120_000);
  await a.service.create({ text: "now", user: "", time: { ms: 0, ns: 0 }, isNow: true });
  await a.service.create({ text: "at five", user: "", time: { ms: 5_000, ns: 0 } });
  const times = Object.fromEntries(b.service.list().map(({ text, time }) => [text, time.ms]));
  expect(times).toEqual({ now: 120_000, "at five": 5_000 });
});

test("a member that was away learns of what was removed, and does not bring it back", async () => {
  const { a, b } = twoMembers();
  const id = await mark(a, "wrong");
  b.member.reachable = false;
  await a.service.remove(id);
  await mark(a, "right");
  b.member.reachable = true;
  await b.replication.sync(a.member.id);
  for (const site of [a, b]) expect(texts(site)).toEqual(["right"]);
});

test("what is too large or no mark is refused whole", () => {
  const row = (text: string): string => {
    const mark = { id: "m", text, user: "", time: { ms: 0, ns: 0 } };
    return kind.encode({ mark, isRemoved: false } satisfies MarkChange);
  };
  const read = (...rows: unknown[]) => pushMarks.parseRequest({ marks: rows });
  expect(read(row("t".repeat(1000))).records).toHaveLength(1);
  for (const rows of [[row("t".repeat(1001))], ["{}"], [7], ["["]]) {
    expect(() => read(...rows)).toThrow(WireError);
  }
  expect(() => read(...Array.from({ length: markRecords.pageMax + 1 }, () => row("x")))).toThrow(
    WireError,
  );
});
