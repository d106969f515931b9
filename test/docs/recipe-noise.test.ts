/**
 * Each recipe on a day of ordinary, noisy data, where it must raise nothing. The problem that follows
 * shows that the recipe has read that data, and that noise does not hide a problem.
 */

import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { offlineDeps } from "#daemon/offline/offline-cases.ts";
import { SeededRandom } from "#lib/random.ts";
import { parseCase } from "#replay/test-runner/case-file.ts";
import { runCase } from "#replay/test-runner/run-case.ts";
import { repeats } from "#test/support/tier.ts";

const [MINUTE, HOUR, DAY] = [60, 3_600, 86_400];
const GB = 1e9;

/** The data of one run. `t` is the time in seconds, and `isBad` is true once the problem has begun. */
class Host {
  t = 0;
  isBad = false;
  readonly #random;
  readonly #counters = new Map();

  constructor(seed) {
    this.#random = new SeededRandom(seed);
  }

  between = (low, high) => low + (high - low) * this.#random.float();
  chance = (share) => this.#random.float() < share;
  /** True for `length` seconds in each period. */
  every = (period, length) => (this.t + period / 2) % period < length;

  poisson(mean) {
    let count = 0;
    for (let left = mean; ; count++) {
      left += Math.log(1 - this.#random.float());
      if (left <= 0) return count;
    }
  }

  count(name, step) {
    this.#counters.set(name, (this.#counters.get(name) ?? 0) + step);
    return this.#counters.get(name);
  }

  /** Short bursts, and a build of four minutes each hour. */
  get busy() {
    return this.isBad || this.every(HOUR, 4 * MINUTE) || this.chance(0.05)
      ? this.between(93, 100)
      : this.between(10, 70);
  }

  /** The percentage of memory that is available. A job takes nearly all of it for two minutes. */
  get available() {
    return this.isBad || this.every(6 * HOUR, 2 * MINUTE)
      ? this.between(3, 4.5)
      : this.between(35, 60);
  }

  /** The percentage of a disk in use. Downloads and a backup of 40 minutes are deleted at night. */
  get used() {
    const time = this.t % DAY;
    const backup = 15 * Math.min(1, Math.max(0, (time - 2 * HOUR) / (40 * MINUTE)));
    const downloads = (time > 9 * HOUR ? 3 : 0) + (time > 15 * HOUR ? 8 : 0);
    const growth = this.isBad ? this.count("growth", 0.05) : 0;
    return Math.min(100, 50 + backup + downloads + growth + this.between(0, 0.3));
  }

  /** Single checks fail, and so do all during a deployment of 40 seconds. */
  get isDown() {
    return this.isBad || this.every(4 * HOUR, 40) || this.chance(0.01);
  }

  /** A certificate is renewed when it has 30 days left. */
  get secondsLeft() {
    return this.isBad ? 10 * DAY : (this.t < DAY / 2 ? 30.5 : 90) * DAY - this.t;
  }
}

const disk = ({ used }) => [
  `disk,host=a,path=/,fstype=ext4,mode=rw used_percent=${used},free=${Math.round((100 - used) * GB)}i`,
  "disk,host=a,path=/snap/core,fstype=squashfs,mode=ro used_percent=100,free=0i",
];
const row = (name, tags, fields) => ({ name, tags, fields });
const meanMemory = ({ between, isBad }) => ({ used: isBad ? 97 : between(45, 75) });

/** The lines of a stream, every ten seconds, or the rows of a query, every minute. */
const DATA = {
  certificate: (h) =>
    `x509_cert,host=a,source=s,common_name=s expiry=${h.secondsLeft}i,verification_code=0i`,
  container(h) {
    const stopped = h.every(4 * HOUR, 40) && [0, 137, 143][Math.floor(h.t / HOUR) % 3];
    const code = h.isBad ? 1 : stopped;
    return `docker_container_status,host=a,container_name=c,container_status=${code === false ? "running" : "exited"} exitcode=${code || 0}i,oomkilled=false`;
  },
  "container-health": (h) =>
    `docker_container_health,host=a,container_name=c health_status="${h.isBad ? "unhealthy" : h.every(4 * HOUR, 40) ? "starting" : "healthy"}"`,
  cpu: (h) => `cpu,cpu=cpu-total,host=a usage_idle=${100 - h.busy}`,
  disk,
  "disk-forecast": disk,
  // The night has one request in ten seconds. One in a hundred fails, and all during a deployment.
  "error-ratio"(h) {
    const [rate, share] = [
      h.t % DAY < 8 * HOUR ? 1 : 50,
      h.isBad ? 0.2 : h.every(4 * HOUR, 10) ? 1 : 0.01,
    ];
    const errors = h.poisson(rate * share);
    return [
      `errors,host=a n=${errors}i`,
      `requests,host=a n=${errors + h.poisson(rate * (1 - share))}i`,
    ];
  },
  "failed-job": (h) => (h.isBad ? row("sql", { name: "backup" }, { failures: 1 }) : []),
  "influxdb-batch": (h) => row("mem", { host: "a" }, meanMemory(h)),
  "influxdb3-threshold": (h) => row("sql", { host: "a" }, meanMemory(h)),
  load: (h) =>
    `system,host=a n_cpus=4i,load5=${h.isBad || h.every(HOUR, 3 * MINUTE) ? h.between(9, 14) : h.between(0.5, 6)}`,
  // One stack trace stays in the query's range for five minutes.
  "log-errors": (h) =>
    row(
      "prometheus",
      { app: "a" },
      { value: h.isBad || h.every(2 * HOUR, 5 * MINUTE) ? 0.2 : h.between(0, 0.02) },
    ),
  memory: (h) => `mem,host=a available_percent=${h.available}`,
  "network-errors": (h) =>
    `net,host=a,interface=eth0 err_in=${h.count("errors", h.poisson(h.isDown ? 100 : 0.2))}i`,
  "node-cpu": (h) =>
    [0, 1].map(
      (cpu) =>
        `node_cpu_seconds_total,instance=a,mode=idle,cpu=${cpu} value=${h.count(cpu, (100 - h.busy) / 10)}`,
    ),
  "node-disk": (h) => [
    `node_filesystem_avail_bytes,instance=a,fstype=ext4,mountpoint=/ value=${(100 - h.used) * GB}`,
    `node_filesystem_size_bytes,instance=a,fstype=ext4,mountpoint=/ value=${100 * GB}`,
  ],
  "node-memory": (h) => [
    `node_memory_MemAvailable_bytes,instance=a value=${h.available * GB}`,
    `node_memory_MemTotal_bytes,instance=a value=${100 * GB}`,
  ],
  // A CPU's sensor follows each burst of work.
  "one-per-rack": (h) =>
    ["a", "b"].map(
      (host) =>
        `temp,rack=1,host=${host},sensor=cpu temp=${(h.isBad && host === "a") || h.chance(0.02) ? h.between(82, 90) : h.between(45, 70)}`,
    ),
  "opentelemetry-errors": (h) =>
    [
      [200, h.poisson(100)],
      [500, h.poisson(h.isBad ? 30 : h.isDown ? 10 : 0.5)],
    ].map(
      ([code, n]) =>
        `http_server_request_duration_seconds_count,job=a,instance=a,http_response_status_code=${code} value=${h.count(code, n)}`,
    ),
  "per-host": disk,
  ping: (h) =>
    `ping,host=a,url=b result_code=${h.isDown ? "1i,percent_packet_loss=100" : "0i,percent_packet_loss=0"}`,
  "probe-certificate": (h) =>
    `probe_ssl_earliest_cert_expiry,job=p,instance=a value=${h.t + h.secondsLeft}`,
  "probe-failed": (h) => `probe_success,job=p,instance=a value=${h.isDown ? 0 : 1}`,
  "prometheus-counter": (h) =>
    `http_requests_total,instance=a,code=503 value=${h.count("errors", h.poisson(h.isDown ? 100 : 1))}`,
  // The host reboots for three minutes.
  "silent-host": (h) => [
    "system,host=other uptime=1i",
    ...(h.isDown || h.every(DAY, 3 * MINUTE) ? [] : ["system,host=a uptime=1i"]),
  ],
  "systemd-unit": (h) =>
    `systemd_units,host=a,name=u,${h.isDown ? "active=activating,sub=auto-restart" : "active=active,sub=running"} active_code=0i`,
  "target-down": (h) => `up,job=node,instance=a value=${h.isDown ? 0 : 1}`,
  // The four queries return this week's orders, and those of the three weeks before.
  "time-of-week": (h) =>
    [0, 1, 2, 3].map((query) => {
      const isLow = query === 0 ? h.isBad : query === 1 && h.every(DAY, 5 * HOUR);
      const n = h.poisson(h.t % DAY < 7 * HOUR ? 6 : isLow ? 60 : 300);
      return { ...row("orders", { region: "eu" }, { n }), query };
    }),
  "time-of-week-prometheus": (h) =>
    row("prometheus", { job: "a" }, { value: h.isBad ? 0.2 : h.between(0.7, 1.4) }),
  website: (h) =>
    `http_response,host=a,server=s result_code=0i,http_response_code=${h.isDown ? 502 : 200}i`,
  // The night has few orders, and most minutes have none.
  yesterday: (h) =>
    h.t % MINUTE === 0
      ? `orders,region=eu n=${h.poisson(h.t % DAY < 7 * HOUR ? 0.1 : h.isBad ? 1 : 5)}`
      : [],
};

const RECIPES = readdirSync("docs/recipes").flatMap((file) => /^(.*)\.tick$/.exec(file)?.[1] ?? []);

async function play(name, seed, badFrom) {
  const script = readFileSync(`docs/recipes/${name}.tick`, "utf8");
  const isBatch = /^(var \w+ = )?batch$/m.test(script);
  const host = new Host(seed);
  const lines = isBatch ? [] : [`@from ${/^dbrp "(.*)"\."(.*)"/m.exec(script).slice(1).join(" ")}`];
  const step = isBatch ? MINUTE : 10;
  for (host.t = step; host.t < badFrom + 3 * HOUR; host.t += step) {
    host.isBad = host.t >= badFrom;
    if (name === "silent-host") lines.push(`@advance ${step}s`);
    for (const one of [DATA[name](host)].flat()) {
      const { fields, query = 0, ...series } = isBatch ? one : {};
      const time = new Date((host.t - query * 7 * DAY) * 1000).toISOString();
      if (!isBatch) lines.push(`${one} ${host.t}s`);
      else lines.push(`@query ${query}`, JSON.stringify({ ...series, points: [{ fields, time }] }));
    }
  }
  const text = `-- task --\n${script}.topic('t')\n-- files --\ndb1.yml {"full": 98}\n-- ${isBatch ? "batch" : "in"} --\n${lines.join("\n")}\n-- events --\n-- errors --\n`;
  const result = await runCase(parseCase(text), { ...offlineDeps(), pathOf: (path) => path });
  const events = [...result.get("events").matchAll(/ (OK|WARNING|CRITICAL) (\d+)s /g)];
  return {
    errors: result.get("errors").slice(0, 200),
    events: events.map(([, level, at]) => ({ level, at: Number(at) })),
  };
}

for (const seed of repeats([1, 2, 3]))
  test.each(RECIPES)(
    `%s is quiet on ordinary data, and keeps firing for a problem (seed ${seed})`,
    async (name) => {
      const badFrom = (name === "yesterday" ? 2 : 1) * DAY + 10 * HOUR;
      const { errors, events } = await play(name, seed, badFrom);
      expect(errors).toBe("");
      expect(events.filter(({ at }) => at < badFrom).slice(0, 3)).toEqual([]);
      expect(events).not.toBeEmpty();
      expect(events.filter(({ level }) => level === "OK")).toEqual([]);
    },
  );

test.each(RECIPES.filter((name) => name !== "silent-host"))(
  "%s neither fires nor recovers when its data stops, at any point of its case",
  async (name) => {
    const { sections } = parseCase(readFileSync(`docs/recipes/${name}.case`, "utf8"));
    const section = sections.has("batch") ? "batch" : "in";
    const script = readFileSync(`docs/recipes/${name}.tick`, "utf8");
    const eventsOf = async (lines) => {
      const text = `-- task --\n${script}.topic('t')\n-- files --\ndb1.yml {"full": 98}\n-- ${section} --\n${lines.join("\n")}\n@running\n-- events --\n`;
      const result = await runCase(parseCase(text), { ...offlineDeps(), pathOf: (path) => path });
      return result.get("events");
    };
    const emptyResults = ["02", "03"].map(
      (day) => `{"answered":true,"tmax":"1970-02-${day}T00:00:00Z"}`,
    );
    const silence = section === "batch" ? emptyResults : ["@advance 48h"];
    const lines = sections
      .get(section)
      .trim()
      .split("\n")
      .filter((line) => line !== "@running");
    expect(await eventsOf(lines)).toMatch(/WARNING|CRITICAL/);
    for (let count = 1; count <= lines.length; count++) {
      const before = lines.slice(0, count);
      expect(await eventsOf([...before, ...silence])).toBe(await eventsOf(before));
    }
  },
);
