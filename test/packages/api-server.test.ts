/** The chart on a real Kubernetes API server with its controllers, but without nodes. */

import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { loadConfig } from "#config/load.ts";
import { freePort } from "#scripts/lab/lab.ts";
import { missingProgram, programPath, startServer } from "#scripts/lab/real-server.ts";
import { run } from "#scripts/packages/run.ts";
import { found } from "#test/support/until.ts";

const HOST = "127.0.0.1";
const CHART = "scripts/packages/helm";
const NAMESPACE = "/api/v1/namespaces/alerts";
const PROGRAMS = ["helm", "etcd", "kube-apiserver", "kube-controller-manager"];

const VALUES = {
  ingress: {
    enabled: true,
    className: "nginx",
    hosts: ["k.example"],
    tls: [{ secretName: "tls" }],
  },
  serviceAccount: { create: true },
  podLabels: { team: "sre" },
  podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null },
  receiverSecrets: ["slack"],
};

async function startKubernetes(stack: AsyncDisposableStack) {
  const work = stack.adopt(mkdtempSync(join(tmpdir(), "kapacitor-k8s-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const file = (name, text) => {
    writeFileSync(join(work, name), text);
    return join(work, name);
  };
  const start = async (program, flags, isUp = () => true) => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    stack.adopt(await startServer(program, () => args, isUp), (one) => one.close());
  };
  const [etcd, peer] = [await freePort(HOST), await freePort(HOST)].map(
    (one) => `http://${HOST}:${one}`,
  );
  const port = await freePort(HOST);
  const [server, token] = [`https://${HOST}:${port}`, crypto.randomUUID()];
  const request = (path, init = {}) =>
    fetch(server + path, {
      ...init,
      headers: { Authorization: `Bearer ${token}`, "Content-Type": "application/apply-patch+yaml" },
      tls: { rejectUnauthorized: false },
    });
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const key = file("key.pem", privateKey.export({ type: "pkcs1", format: "pem" }));
  const kubeconfig = file(
    "kubeconfig",
    `current-context: test
clusters: [{name: test, cluster: {server: "${server}", insecure-skip-tls-verify: true}}]
users: [{name: test, user: {token: ${token}}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: alerts}}]`,
  );
  await start("etcd", {
    "data-dir": join(work, "etcd"),
    "listen-client-urls": etcd,
    "advertise-client-urls": etcd,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
    "initial-cluster": `default=${peer}`,
  });
  await start(
    "kube-apiserver",
    {
      "etcd-servers": etcd,
      "bind-address": HOST,
      "advertise-address": HOST,
      "endpoint-reconciler-type": "none",
      "secure-port": port,
      "cert-dir": work,
      "token-auth-file": file("tokens", `${token},admin,1,system:masters`),
      "service-account-issuer": server,
      "service-account-key-file": key,
      "service-account-signing-key-file": key,
    },
    () =>
      request("/readyz").then(
        ({ ok }) => ok,
        () => false,
      ),
  );
  await start("kube-controller-manager", {
    kubeconfig,
    controllers: "serviceaccount-token,statefulset",
    "service-account-private-key-file": key,
    "leader-elect": false,
    "secure-port": 0,
  });
  const values = file("values.json", JSON.stringify(VALUES));
  return {
    get: async (path) => (await request(path)).json(),
    async apply(path, object) {
      const response = await request(`${path}?fieldManager=test&force=true`, {
        method: "PATCH",
        body: JSON.stringify(object),
      });
      if (!response.ok) throw new Error(await response.text());
    },
    helm: (verb, release = "kapacitor", ...flags) =>
      run([
        ...[programPath("helm"), verb, release, "--kubeconfig", kubeconfig],
        ...(verb === "uninstall" ? [] : [CHART, "-f", values, ...flags]),
      ]),
  };
}

test.skipIf(PROGRAMS.some((program) => missingProgram(program)))(
  "a restricted namespace admits the chart's pods, and the join secret never changes",
  async () => {
    await using stack = new AsyncDisposableStack();
    const { get, apply, helm } = await startKubernetes(stack);
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await apply(NAMESPACE, {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: "alerts", labels },
    });
    helm("install");
    const pod = await found("a pod", async () => (await get(`${NAMESPACE}/pods`)).items[0]);
    expect(pod).toMatchObject({
      metadata: { labels: { team: "sre" } },
      spec: { serviceAccountName: "kapacitor" },
    });
    expect(pod.spec.securityContext).not.toContainAnyKeys(["runAsUser", "runAsGroup", "fsGroup"]);
    expect((await get("/apis/networking.k8s.io/v1/ingresses")).items).toHaveLength(1);

    const mountedSecret = async () => {
      const { spec } = await get("/apis/apps/v1/namespaces/alerts/statefulsets/kapacitor");
      const { secretName, items } = spec.template.spec.volumes.find(
        ({ name }) => name === "join",
      ).secret;
      const { data } = await get(`${NAMESPACE}/secrets/${secretName}`);
      return data && atob(data[items?.[0].key ?? "join-secret"]);
    };
    const secret = await found("the generated secret", mountedSecret);
    const { config } = loadConfig({
      root: "/data",
      environment: { KAPACITOR_CLUSTER_JOIN_SECRET: secret },
    });
    expect(config.cluster["join-secret"]).toBe(secret);
    helm("upgrade");
    const rendered = parseAllDocuments(helm("template"))
      .map((one) => one.toJS())
      .find(({ kind }) => kind === "Secret");
    await apply(`${NAMESPACE}/secrets/${rendered.metadata.name}`, rendered);
    expect(await mountedSecret()).toBe(secret);

    const metadata = {
      name: "kapacitor-join",
      labels: rendered.metadata.labels,
      annotations: {
        "meta.helm.sh/release-name": "kapacitor",
        "meta.helm.sh/release-namespace": "alerts",
      },
    };
    const data = { "join-secret": btoa("the secret of an earlier chart") };
    await apply(`${NAMESPACE}/secrets/kapacitor-join`, {
      apiVersion: "v1",
      kind: "Secret",
      metadata,
      data,
    });
    helm("upgrade");
    expect(await mountedSecret()).toBe("the secret of an earlier chart");
  },
);

test.skipIf(PROGRAMS.some((program) => missingProgram(program)))(
  "an existing installation keeps the defaults that an earlier chart has stored",
  async () => {
    await using stack = new AsyncDisposableStack();
    const { get, apply, helm } = await startKubernetes(stack);
    const defaultsOf = async (name) => {
      const { spec } = await get(`/apis/apps/v1/namespaces/alerts/statefulsets/${name}`);
      const [{ envFrom = [] }] = spec.template.spec.containers;
      const environment = {};
      for (const { configMapRef } of envFrom) {
        expect(configMapRef.optional).toBe(true);
        const { data } = await get(`${NAMESPACE}/configmaps/${configMapRef.name}`);
        Object.assign(environment, data);
      }
      const { data } = await get(`${NAMESPACE}/configmaps/${name}`);
      const file = { path: "kapacitor.conf", text: data["kapacitor.conf"] };
      return loadConfig({ file, environment, root: "/data" }).config.defaults;
    };
    const keeps = async (name, expected) => {
      await found("a volume claim", async () => {
        const { metadata } = await get(`${NAMESPACE}/persistentvolumeclaims/data-${name}-0`);
        return metadata.name;
      });
      helm("upgrade", name);
      expect(await defaultsOf(name)).toBe(expected);
      helm("uninstall", name);
      helm("install", name);
      expect(await defaultsOf(name)).toBe(expected);
    };

    helm("install", "kapacitor-v14", "--create-namespace");
    await apply(`${NAMESPACE}/configmaps/kapacitor-v14-defaults`, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "kapacitor-v14-defaults" },
      data: { KAPACITOR_DEFAULTS: "1.4" },
    });
    await keeps("kapacitor-v14", "1.4");
    helm("upgrade", "kapacitor-v14", "--set-string", "config.defaults=1.0");
    expect(await defaultsOf("kapacitor-v14")).toBe("1.0");
  },
);

test.skipIf(missingProgram("helm") !== undefined)(
  "the values of release 1.1.0, which --reuse-values keeps, give the default manifests",
  () => {
    using stack = new DisposableStack();
    const chart = stack.adopt(mkdtempSync(join(tmpdir(), "kapacitor-chart-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    cpSync(CHART, chart, { recursive: true });
    cpSync("test/released/1.1.0/helm-values.yaml", join(chart, "values.yaml"));
    const render = (path) => run([programPath("helm"), "template", "kapacitor", path]);
    // Those values have a retired key, which the server ignores.
    const comparable = (path) =>
      render(path)
        .replace(/ +global-once = true\n/, "")
        .replace(/checksum.*/g, "");
    expect(comparable(chart)).toBe(comparable(CHART));
    expect(render(chart)).toContain("runAsNonRoot: true");
  },
);
