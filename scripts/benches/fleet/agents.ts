/** What Telegraf writes for a host with eight cores and three containers: 40 lines per flush. */

import { SeededRandom } from "#lib/random.ts";

export const FLUSH_SECONDS = 10;

/** The kinds of field, each with its names separated by spaces. */
type Fields = Readonly<Partial<Record<"percent" | "gauge" | "counter" | "zero" | "id", string>>>;

interface Line {
  readonly measurement: string;
  readonly tags: string;
  readonly fields: readonly (readonly [name: string, kind: keyof Fields])[];
}

function input(measurement: string, tagSets: readonly string[], kinds: Fields): readonly Line[] {
  const fields = Object.entries(kinds).flatMap(([kind, names]) =>
    names.split(/\s+/).map((name) => [name, kind as keyof Fields] as const),
  );
  return tagSets.map((tags) => ({ measurement, tags, fields }));
}

const numbered = (tag: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `,${tag}${i}`);

const CPU = {
  percent: "usage_user usage_idle usage_system usage_iowait usage_softirq",
  zero: "usage_nice usage_irq usage_steal usage_guest usage_guest_nice",
};
const CONTAINERS = numbered("container_name=service-", 3).map(
  (name) =>
    `,container_image=images.example.com/team/service${name},container_status=running,container_version=2.31.0`,
);
const id = "container_id";

/** The lines that the hourly windows read. */
export const HOURLY_LINES = [
  ...input("cpu", [",cpu=cpu-total"], CPU),
  ...input("system", [""], { percent: "load1 load5 load15", gauge: "n_cpus n_users" }),
];

export const ALL_LINES = [
  HOURLY_LINES,
  input("system", [""], { counter: "uptime" }),
  input("system", [""], { id: "uptime_format" }),
  input("cpu", numbered("cpu=cpu", 8), CPU),
  input("mem", [""], {
    percent: "used_percent available_percent",
    gauge: `active available buffered cached commit_limit committed_as dirty free huge_page_size
      inactive mapped page_tables shared slab sreclaimable sunreclaim swap_free swap_total total
      used vmalloc_total vmalloc_used`,
    zero: "high_free high_total huge_pages_free huge_pages_total low_free low_total write_back",
  }),
  input("swap", [""], { percent: "used_percent", gauge: "free total used" }),
  input("swap", [""], { counter: "in out" }),
  input("kernel", [""], {
    counter: "context_switches interrupts processes_forked",
    gauge: "boot_time entropy_avail",
  }),
  input("processes", [""], {
    gauge: "idle running sleeping total total_threads",
    zero: "blocked dead paging stopped unknown zombies",
  }),
  input("disk", numbered("device=sda", 3), {
    percent: "used_percent",
    gauge: "free inodes_free inodes_total inodes_used total used",
  }),
  input("diskio", numbered("name=sda", 3), {
    counter: `io_time merged_reads merged_writes read_bytes read_time reads weighted_io_time
      write_bytes write_time writes`,
  }),
  input("net", numbered("interface=eth", 2), {
    counter: "bytes_recv bytes_sent packets_recv packets_sent",
    zero: "drop_in drop_out err_in err_out",
  }),
  input("docker_container_cpu", CONTAINERS, {
    id,
    percent: "usage_percent",
    counter: "usage_in_kernelmode usage_in_usermode usage_system usage_total",
    zero: "throttling_periods throttling_throttled_periods throttling_throttled_time",
  }),
  input("docker_container_mem", CONTAINERS, {
    id,
    percent: "usage_percent",
    gauge: "active_anon active_file inactive_anon inactive_file limit max_usage pgfault usage",
  }),
  input("docker_container_net", CONTAINERS, {
    id,
    counter: "rx_bytes rx_packets tx_bytes tx_packets",
    zero: "rx_dropped rx_errors tx_dropped tx_errors",
  }),
  input("docker_container_blkio", CONTAINERS, {
    id,
    counter: "io_service_bytes_recursive_read io_service_bytes_recursive_write",
  }),
  input("docker_container_status", CONTAINERS, {
    id,
    gauge: "pid started_at",
    counter: "uptime_ns",
    zero: "exitcode",
  }),
].flat();

const random = new SeededRandom(1);

/** One host in a hundred has high percentages for two minutes out of ten. */
export function isHigh(host: number, second: number): boolean {
  return host % 100 === 0 && (second + (host % DISTINCT_HOSTS)) % 600 < 120;
}

function fieldValue(kind: keyof Fields, host: number, second: number): string {
  switch (kind) {
    case "percent":
      return String((isHigh(host, second) ? 95 : 30) + 5 * random.float());
    case "gauge":
      return `${random.below(1e9)}i`;
    case "counter":
      return `${second * 10 + random.below(10)}i`;
    case "zero":
      return "0i";
    case "id":
      return `"${String(host).padStart(64, "f")}"`;
  }
}

/** Only this many flushes are generated, and renamed for the other hosts, which is much cheaper. */
const DISTINCT_HOSTS = 200;

/** Returns a function that gives each host's flush of that second. */
export function flushesAt(lines: readonly Line[], second: number): (host: number) => string {
  const parts: string[][] = [];
  return (host) => {
    const model = host % DISTINCT_HOSTS;
    parts[model] ??= flushOf(lines, model, second).split(`host=node${model}.`);
    return parts[model].join(`host=node${host}.`);
  };
}

/** Like Telegraf, which iterates over a Go map, this writes each line's fields in a new order. */
function flushOf(lines: readonly Line[], host: number, second: number): string {
  let text = "";
  for (const { measurement, tags, fields } of lines) {
    const shuffled: string[] = [];
    for (const [name, kind] of fields) {
      const at = random.below(shuffled.length + 1);
      shuffled.push(shuffled[at] ?? "");
      shuffled[at] = `${name}=${fieldValue(kind, host, second)}`;
    }
    text += `${measurement}${tags},host=node${host}.example.com ${shuffled.join(",")} ${second}000000000\n`;
  }
  return text;
}
