/**
 * Three members with DNS names lose power, and boot before the name server and NTP.
 *
 * SIGKILL stands for the power cut. The simulators cover the writes that a disk loses in one.
 */

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { getJson, writeTo } from "#scripts/lab/cluster-lab.ts";
import { fakeClockFile, fakeClockProblem } from "#scripts/lab/fake-clock.ts";
import { Member, runWhileServing, until } from "#scripts/lab/lab.ts";
import { NetLab, netLabProblem } from "#scripts/lab/net-lab.ts";
import { serveDns } from "../../packages/cluster-dns.ts";

const problem = netLabProblem() ?? fakeClockProblem();
const NAMES = ["a.site.test", "b.site.test", "c.site.test"];
const PUSH_SERVICE = "push.site.test";
const FLEET = Array.from({ length: 80 }, (_, i) => `web${i}`);

const RULE = `dbrp "telegraf"."autogen"
stream
    |from().measurement('errors').groupBy('host', 'service')
    |alert()
        .message('{{ index .Tags "service" }} fails on {{ index .Tags "host" }}')
        .crit(lambda: "rate" > 5)
`;

/** Anna's push service has a DNS name, and the site's siren has an IP address. */
class Site {
  readonly members = [];
  /** The texts of Anna's pages. */
  readonly pages = [];
  /** The labels of the firing alerts that the siren got. */
  readonly siren = [];
  readonly #directory = mkdtempSync(join(tmpdir(), "kapacitor-power-cut-"));
  lab;
  #receiver;
  #dns;

  async open() {
    this.lab = await NetLab.open(NAMES.length);
    this.#receiver = Bun.serve({
      hostname: this.lab.gateway,
      port: 0,
      fetch: async (request) => this.#receive(await request.json()),
    });
    await this.startDns();
    this.#write("resolv.conf", `nameserver ${this.lab.gateway}\n`);
    const config = `[ntfy]\nenabled = true\nurl = "http://${PUSH_SERVICE}:${this.#receiver.port}"`;
    for (const [index, name] of NAMES.entries()) {
      this.setClock(index, "+0");
      const member = await Member.create({
        name,
        host: this.lab.host(index),
        ports: [9090, 9091, 9092],
        directory: join(this.#directory, name),
        launch: this.launch(index, name),
        config,
      });
      this.members.push(member);
    }
    for (const name of NAMES.slice(1))
      await runWhileServing(
        "kapacitorctl",
        "member",
        "add",
        "-url",
        this.members[0].url,
        `${name}:9091`,
      );
    await this.#apply();
  }

  /** The cluster ports are bound to `hostname`, as they are by default. */
  launch(index, hostname) {
    const mount = 'mount --bind "$0" /etc/resolv.conf && exec "$@"';
    return [
      ...this.lab.launch(index),
      ...["unshare", "-m", "sh", "-c", mount, join(this.#directory, "resolv.conf")],
      ...fakeClockFile(join(this.#directory, `clock${index}`)),
      "KAPACITOR_DEFAULTS=1.9",
      `KAPACITOR_HOSTNAME=${hostname}`,
      "KAPACITOR_CLUSTER_BIND_ADDRESS=:9090",
      "KAPACITOR_RPC_BIND_ADDRESS=:9091",
    ];
  }

  async startDns() {
    this.#dns?.close();
    const records = new Map(NAMES.map((name, index) => [name, this.lab.host(index)]));
    this.#dns = await serveDns(this.lab, records.set(PUSH_SERVICE, this.lab.gateway), "");
  }

  /** A host without power does not even reject a query, so each lookup has to time out. */
  async stopDns() {
    this.#dns.close();
    const socket = { data() {} };
    this.#dns = await Bun.udpSocket({ hostname: this.lab.gateway, port: 53, socket });
  }

  setClock(index, offset) {
    this.#write(`clock${index}`, `${offset}\n`);
  }

  cutPower() {
    return Promise.all(this.members.map((member) => member.kill("SIGKILL")));
  }

  boot() {
    return Promise.all(this.members.map((member) => member.start()));
  }

  async post(member, name) {
    const body = JSON.stringify({ name, summary: `${name} is broken` });
    const url = `${member.url}/kapacitor/v1/alerts/webhook`;
    expect((await fetch(url, { method: "POST", body })).ok).toBe(true);
  }

  /** The agents' clocks are right. */
  async fail(service, hosts = ["web0"]) {
    const ns = `${Date.now()}000000`;
    const lines = hosts.map((host) => `errors,host=${host},service=${service} rate=9 ${ns}\n`);
    await Promise.all(this.members.map((member) => writeTo(member, lines.join(""))));
  }

  isPaged(name) {
    return this.pages.some((text) => text.includes(name));
  }

  paged(...names) {
    return until(`Anna is paged for ${names}`, () => {
      const missing = names.filter((name) => !this.isPaged(name));
      return missing.length === 0 || { missing };
    });
  }

  reunited() {
    return until("every member sees all members alive", async () => {
      const views = await Promise.all(this.members.map((member) => getJson(member, "cluster")));
      const statuses = views.flatMap(({ members }) => members.map(({ status }) => status));
      return statuses.filter((status) => status === "alive").length === 9 || statuses;
    });
  }

  async close() {
    await this.cutPower();
    this.#dns?.close();
    await this.#receiver?.stop(true);
    await this.lab?.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #receive({ alerts, message, title }) {
    if (alerts) this.siren.push(...alerts.filter(isFiring).map(({ labels }) => labels));
    else if (!title.startsWith("Resolved")) this.pages.push(`${title}\n${message}`);
    return Response.json({});
  }

  async #apply() {
    this.#write("alerts/tasks/errors.tick", RULE);
    this.#write(
      "alerts/people/anna.yaml",
      "{zone: UTC, ways: [{kind: ntfy, options: {topic: anna}}]}",
    );
    this.#write("alerts/rotas/primary.yaml", "{zone: UTC, people: [anna], turn: weekly}");
    this.#write(
      "alerts/alertmanager.yml",
      `route: {receiver: pager, group_by: [alertname, service], group_wait: 3s, group_interval: 5s}
receivers:
  - name: pager
    rota_configs: [{rota: primary, group: true}]
    webhook_configs: [{url: "http://${this.lab.gateway}:${this.#receiver.port}/siren"}]`,
    );
    await runWhileServing(
      "kapacitor",
      "-url",
      this.members[0].url,
      "apply",
      join(this.#directory, "alerts"),
    );
  }

  #write(name, text) {
    const path = join(this.#directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

const isFiring = ({ status }) => status === "firing";

/** The ports on which anything listens on a member's host. */
function openPorts({ pid }) {
  const sockets = ["tcp", "tcp6", "udp", "udp6"].flatMap((file) =>
    readFileSync(`/proc/${pid}/net/${file}`, "utf8").trim().split("\n").slice(1),
  );
  const listening = sockets
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , to]) => /^0+:0+$/.test(to));
  const ports = listening.map(([, from]) => Number.parseInt(from.split(":")[1], 16));
  return [...new Set(ports)].sort();
}

/** If the doctor finds problems, the text begins with its exit code. */
const doctor = ({ url }) => runWhileServing("kapacitorctl", "doctor", "-url", url).catch(String);

async function activeSilences({ url }) {
  const silences = await (await fetch(`${url}/api/v2/silences`)).json();
  return silences.filter(({ status }) => status.state === "active").length;
}

describe.skipIf(problem !== undefined)(
  `a site's DNS${problem ? ` (skipped: ${problem})` : ""}`,
  () => {
    let site: Site;
    beforeEach(() => {
      site = new Site();
      return site.open();
    });
    afterEach(() => site.close());

    test("after a power cut without DNS and with wrong clocks, every incident pages", async () => {
      const { members } = site;
      const [a, b, c] = members;
      const silence = ["kapacitor", "-url", a.url, "silence"];
      const id = await runWhileServing(...silence, "add", "-for", "24h", "alertname=UnderRepair");
      await site.post(a, "Control");
      await site.paged("Control");
      const checkIn = `${b.url}/kapacitor/v1/check-ins/nightly?every=10s&grace=5s`;
      expect((await fetch(checkIn, { method: "POST" })).ok).toBe(true);
      // The power fails during `group_wait`.
      await site.post(c, "LastGasp");
      await site.cutPower();

      await site.stopDns();
      for (const [index, offset] of ["-3h", "+2h", "-40"].entries()) site.setClock(index, offset);
      await site.boot();
      expect(members.map(openPorts)).toEqual([[9092], [9092], [9092]]);
      const alone = ["OnlyAtA", "OnlyAtB", "OnlyAtC"];
      for (const [index, name] of alone.entries()) await site.post(members[index], name);
      await site.fail("shop", FLEET);
      await until("the siren has every alert while DNS is down", () => {
        const got = new Set(site.siren.flatMap(({ alertname, host }) => [alertname, host]));
        const missing = [...alone, ...FLEET, "LastGasp"].filter((name) => !got.has(name));
        return missing.length === 0 || { missing };
      });

      await site.startDns();
      await site.reunited();
      for (const member of members) expect(openPorts(member)).toContain(9091);
      await site.paged(...alone, "LastGasp", "shop", "nightly");
      const skewed = ["SkewedAtA", "SkewedAtB", "SkewedAtC"];
      for (const [index, name] of skewed.entries()) await site.post(members[index], name);
      await site.fail("wiki");
      await site.paged(...skewed, "wiki");

      // NTP steps the clocks during `group_wait`.
      const stepped = ["SteppedAtA", "SteppedAtB", "SteppedAtC"];
      for (const [index, name] of stepped.entries()) await site.post(members[index], name);
      for (const index of members.keys()) site.setClock(index, "+0");
      await site.paged(...stepped);
      await until("the clocks agree", async () => !/its clock is/.test(await doctor(a)));
      await site.post(b, "UnderRepair");
      const corrected = ["CorrectedAtA", "CorrectedAtB", "CorrectedAtC"];
      for (const [index, name] of corrected.entries()) await site.post(members[index], name);
      await site.fail("mail");
      await site.paged(...corrected, "mail");

      // What the members have stored with wrong clocks opens again.
      await site.cutPower();
      await site.boot();
      await site.reunited();
      expect(await Promise.all(members.map(activeSilences))).toEqual([1, 1, 1]);
      await site.post(a, "Restarted");
      await site.paged("Restarted");
      expect(site.isPaged("UnderRepair")).toBe(false);
      await runWhileServing(...silence, "expire", id.trim());
      await site.paged("UnderRepair");
    });

    test("a member with a mistyped hostname pages, and its log and doctor name the mistake", async () => {
      const [a, , c] = site.members;
      await c.kill();
      c.launch = site.launch(2, "c.stie.test");
      await c.start();
      await c.logged("the host name c.stie.test does not resolve");
      expect(openPorts(c)).toEqual([9092]);
      expect(await doctor(c)).toMatch(/exit 1.*the host name c\.stie\.test does not resolve/s);
      await site.post(c, "AtTheMistyped");
      await site.post(a, "AtAnother");
      await site.paged("AtTheMistyped", "AtAnother");

      await c.kill();
      c.launch = site.launch(2, NAMES[2]);
      await c.start();
      await site.reunited();
      expect(await doctor(c)).not.toContain("does not resolve");
    });
  },
);
