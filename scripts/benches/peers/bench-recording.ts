/** Runs the same recording rules in Kapacitor and in vmalert, each on its own mock of Prometheus. */

import { countSeries } from "../../lab/remote-write.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { writeFiles } from "../rule-files.ts";
import { costBeside } from "./peer-cost.ts";
import { startVmalert } from "./peer-process.ts";
import { missingPeer } from "./programs.ts";

const RULES = 1_000;
const RULES_PER_GROUP = 10;
const SERIES = 100;
const INTERVAL_SECONDS = 10;
/** In evaluation intervals. */
const WARM = 2;
const MEASURED = 4;

const METRICS = Array.from({ length: SERIES }, (_, i) =>
  JSON.stringify({ cluster: "eu-west", instance: `host-${i}:9100`, job: "node", mode: "user" }),
);

/** Responds to every query with the same series, and counts the series that it gets. */
function startStore(stack: AsyncDisposableStack): { readonly url: string; samples: number } {
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { pathname, search } = new URL(request.url);
      if (pathname.endsWith("/write")) {
        // Like Prometheus. vmalert then falls back to Snappy.
        if (request.headers.get("content-encoding") === "zstd")
          return new Response(null, { status: 415 });
        const count = countSeries(await request.bytes());
        store.samples += count;
        return new Response(null, { status: 204 });
      }
      const time = new URLSearchParams(search || (await request.text())).get("time");
      const seconds = Number(time) || Date.parse(time ?? "") / 1_000 || 0;
      const result = METRICS.map(
        (metric, i) => `{"metric":${metric},"value":[${seconds},"${(seconds % 977) / (i + 3)}"]}`,
      );
      return new Response(
        `{"status":"success","data":{"resultType":"vector","result":[${result.join()}]}}`,
      );
    },
  });
  stack.defer(() => server.stop(true));
  const store = { url: server.url.origin, samples: 0 };
  return store;
}

async function run(scale: number): Promise<Figures> {
  const seconds = Math.max(1, Math.ceil(INTERVAL_SECONDS * Math.min(1, scale)));
  await using stack = new AsyncDisposableStack();
  const [ourStore, theirStore] = [startStore(stack), startStore(stack)];
  const config = `[[prometheus]]
  url = "${ourStore.url}"
  remote-write-url = "${ourStore.url}/api/v1/write"
  record-rules = true`;
  const ours = stack.use(await BenchDaemon.start({ config }));
  const all = Array.from({ length: Math.ceil(RULES * scale) }, (_, i) => ({
    record: `instance:work${i}:rate5m`,
    expr: `rate(work${i}_seconds_total[5m])`,
    labels: { team: "infra" },
  }));
  const groups = [...Map.groupBy(all, (_, i) => Math.floor(i / RULES_PER_GROUP))].map(
    ([i, rules]) => ({ name: `group${i}`, interval: `${seconds}s`, rules }),
  );
  const directory = writeFiles(ours, { "rules/records.yml": { groups } });
  await ours.command("apply", directory);
  const output = `-remoteWrite.url=${theirStore.url}`;
  const theirs = await startVmalert(stack, directory, theirStore.url, output);
  await Bun.sleep(WARM * seconds * 1_000);
  for (const store of [ourStore, theirStore]) store.samples = 0;
  const cost = await costBeside(ours.pid, theirs.pid, () => Bun.sleep(MEASURED * seconds * 1_000));
  return { ...cost, samples: ourStore.samples, "samples, peer": theirStore.samples };
}

export const RECORDING_BENCH: Measurement = {
  name: "recording-vmalert",
  what: "1,000 recording rules of 100 series every 10 seconds, beside vmalert",
  targets: { "times the peer's CPU": 1.5 },
  missing: () => missingPeer("vmalert"),
  run,
};
