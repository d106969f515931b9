/**
 * Plays the kubelet and the cluster's DNS for a rendered chart. Each start of a pod gets a new
 * network namespace with a new address, and a private mount namespace with its volumes.
 */

import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { daemonLog } from "#scripts/lab/daemon-log.ts";
import { BINARY } from "#scripts/lab/lab.ts";
import { operatorToken } from "#scripts/lab/operator.ts";
import { writeVolume } from "#test/support/kubelet-volume.ts";
import { until } from "#test/support/until.ts";
import { serveDns, writeEtc } from "./cluster-dns.ts";

/** How long DNS keeps a pod's previous answer. Each pod lags a little more than the one before. */
const DNS_LAG_MS = 1_500;

/** Expands `$(NAME)` as Kubernetes does. */
export function environmentOf({ env }, podName) {
  const values = {};
  for (const { name, value, valueFrom } of env) {
    if (valueFrom !== undefined && valueFrom.fieldRef.fieldPath !== "metadata.name")
      throw new Error(`the lab cannot provide ${name}`);
    values[name] = value?.replace(/\$\((\w+)\)/g, (_, other) => values[other]) ?? podName;
  }
  return values;
}

export class PodLab {
  /** The latest start of each pod, by ordinal. */
  pods = [];
  #directory = mkdtempSync(join(tmpdir(), "kapacitor-pods-"));
  #records = new Map();
  #hosts = 0;
  #network;
  #manifests;
  #dns;
  #ca;

  /** `network` needs one host for each start of a pod. */
  static async open(network, manifests, ca) {
    const lab = new PodLab();
    [lab.#network, lab.#ca] = [network, ca];
    lab.apply(manifests);
    lab.#dns = await serveDns(network, lab.#records, lab.#domain);
    return lab;
  }

  get #set() {
    return this.#manifests.find(({ kind }) => kind === "StatefulSet");
  }

  get #domain() {
    return `${this.#set.spec.serviceName}.default.svc.cluster.local`;
  }

  /** Updates the volumes of ConfigMaps and Secrets whose data has changed. */
  apply(manifests) {
    for (const one of manifests) {
      const { kind, metadata, data } = one;
      const isKnown = this.#manifests?.some((old) => Bun.deepEquals(old, one));
      if (data === undefined || isKnown) continue;
      const decode = (text) => Buffer.from(text, kind === "Secret" ? "base64" : "utf8");
      const files = Object.entries(data).map(([name, text]) => [name, decode(text)]);
      writeVolume(join(this.#directory, kind, metadata.name), Object.fromEntries(files));
    }
    this.#manifests = manifests;
  }

  start(ordinal) {
    const { spec } = this.#set.spec.template;
    const [container] = spec.containers;
    const name = `${this.#set.metadata.name}-${ordinal}`;
    const host = this.#hosts++;
    const [address, fqdn] = [this.#network.host(host), `${name}.${this.#domain}`];
    const { runAsUser, runAsGroup } = spec.securityContext;
    const log = daemonLog(name) ?? join(this.#directory, `${name}.log`);
    // The shell mounts in a private namespace, so the machine's own directories do not change.
    const script = [
      `mount --bind ${writeEtc(join(this.#directory, `etc-${host}`), this.#network, `${address} ${fqdn} ${name}`)} /etc`,
      "mount -t tmpfs none /var/lib",
      `touch /var/lib/kapacitord && mount --bind ${BINARY} /var/lib/kapacitord`,
      // The volumes are below /tmp, so a mount there must come last.
      ...container.volumeMounts
        .toSorted((a, b) => Number(a.mountPath === "/tmp") - Number(b.mountPath === "/tmp"))
        .map(({ name: volume, mountPath }) => {
          const source = this.#sourceOf(volume, name);
          return `mkdir -p ${mountPath} && mount --bind ${source} ${mountPath}`;
        }),
      "cd /var/lib/kapacitor",
      `exec setpriv --reuid ${runAsUser} --regid ${runAsGroup} --clear-groups --no-new-privs --pdeathsig KILL /var/lib/kapacitord "$@"`,
    ].join(" && ");
    const isolated = ["unshare", "--mount", "--propagation=private", "sh", "-c", script, "sh"];
    const output = openSync(log, "a");
    const process = Bun.spawn([...this.#network.launch(host), ...isolated, ...container.args], {
      env: {
        PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
        HOME: "/var/lib/kapacitor",
        ...environmentOf(container, name),
      },
      stdout: output,
      stderr: output,
    });
    const { scheme } = container.readinessProbe.httpGet;
    const url = `${scheme.toLowerCase()}://${address}:9092`;
    const request = (path, init) =>
      fetch(url + path, {
        ...init,
        tls: { ca: this.#ca, serverName: fqdn },
        signal: AbortSignal.timeout(10_000),
      });
    const pod = { name, host, address, process, request, log: () => readFileSync(log, "utf8") };
    this.pods[ordinal] = pod;
    const service = this.#manifests.find(
      ({ kind, metadata }) => kind === "Service" && metadata.name === this.#set.spec.serviceName,
    );
    const published = service.spec.publishNotReadyAddresses ? Promise.resolve() : this.ready(pod);
    void published
      .then(() => Bun.sleep(DNS_LAG_MS * (ordinal + 1)))
      .then(() => this.#records.set(fqdn, address));
    return pod;
  }

  async ready({ name, process, request, log }) {
    const [container] = this.#set.spec.template.spec.containers;
    for (const probe of ["startupProbe", "livenessProbe", "readinessProbe"]) {
      await until(`${probe} of ${name}`, async () => {
        if (process.exitCode !== null) throw new Error(`${name} has exited:\n${log()}`);
        const response = await request(container[probe].httpGet.path).catch(() => undefined);
        return response?.ok || log().slice(-3000);
      });
    }
  }

  /** Afterwards the pod's address drops all packets, as that of a deleted pod does. */
  async stop(pod, signal) {
    pod.process.kill(signal);
    const code = await pod.process.exited;
    const others = this.pods.filter((other) => other !== pod).map(({ host }) => host);
    const future = [0, 1, 2].map((next) => this.#hosts + next);
    for (const other of [...others, ...future]) this.#network.cutOneWay(other, pod.host);
    return code;
  }

  operatorToken({ name }) {
    return operatorToken(join(this.#directory, `data-${name}`));
  }

  deleteClaim({ name }) {
    rmSync(join(this.#directory, `data-${name}`), { recursive: true });
  }

  async close() {
    for (const { process } of this.pods) process.kill("SIGKILL");
    await Promise.all(this.pods.map(({ process }) => process.exited));
    this.#dns.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #sourceOf(volume, podName) {
    const { volumes, securityContext } = this.#set.spec.template.spec;
    const { configMap, secret } = volumes.find(({ name }) => name === volume) ?? {};
    if (configMap !== undefined) return join(this.#directory, "ConfigMap", configMap.name);
    if (secret !== undefined) return join(this.#directory, "Secret", secret.secretName);
    const path = join(this.#directory, `${volume}-${podName}`);
    mkdirSync(path, { recursive: true });
    chownSync(path, 0, securityContext.fsGroup);
    chmodSync(path, 0o775);
    return path;
  }
}
