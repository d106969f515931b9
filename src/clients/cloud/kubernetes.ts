/**
 * The API of a Kubernetes cluster: reads objects and lists, changes the number of replicas.
 *
 * From within the cluster the service account of the pod is used. Its token is replaced while the pod runs, so it is read
 * for each request.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { encodeJson } from "#lib/formats/json.ts";
import { listAt, memberAt, numberAt, textAt } from "#lib/formats/json-access.ts";
import type { TlsContents } from "../tls-files.ts";
import { allPages } from "./pagination.ts";
import { type Asking, askAny, askCloudJson, type CloudRequest } from "./request.ts";

/** The addresses and credentials of the API. */
export interface KubernetesAccess {
  readonly servers: readonly string[];
  /** "" = none. */
  readonly token: () => Promise<string>;
  readonly tls: TlsContents;
}

/** Where Kubernetes puts the service account of a pod. */
export const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

/** The access that Kubernetes gives to each pod. Throws `Error` outside of one. */
export async function accessFromPod(
  env: Readonly<Record<string, string | undefined>>,
  folder = SERVICE_ACCOUNT,
): Promise<KubernetesAccess> {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443" } = env;
  if (host === "") {
    throw new Error("in-cluster: this is no pod, KUBERNETES_SERVICE_HOST is not set");
  }
  const name = host.includes(":") ? `[${host}]` : host;
  const ca = await readFile(join(folder, "ca.crt"), "utf8");
  return {
    servers: [`https://${name}:${port}`],
    token: async () => (await readFile(join(folder, "token"), "utf8")).trim(),
    tls: { ca, rejectUnauthorized: true },
  };
}

/** An object with a number of replicas. */
export interface Workload {
  readonly namespace: string;
  /** `deployments`, `replicasets` or `replicationcontrollers`. */
  readonly kind: string;
  readonly name: string;
}

/** Objects asked for in one request. */
const PAGE_SIZE = 500;

export class KubernetesApi {
  readonly #access: KubernetesAccess;

  constructor(access: KubernetesAccess) {
    this.#access = access;
  }

  /** Rejects when the API is not there, or does not know the token. */
  async check(asking: Asking): Promise<void> {
    await this.#ask({ path: "/version" }, asking);
  }

  async replicas(workload: Workload, asking: Asking): Promise<number> {
    return replicasIn(await this.#ask({ path: scalePath(workload) }, asking));
  }

  /** Reads and writes: the cluster refuses when somebody else changed it in between. */
  async setReplicas(workload: Workload, replicas: number, asking: Asking): Promise<void> {
    const path = scalePath(workload);
    const scale = await this.#ask({ path }, asking);
    if (replicasIn(scale) === replicas) return;
    const metadata = memberAt(scale, "metadata");
    const body = encodeJson({
      apiVersion: "autoscaling/v1",
      kind: "Scale",
      metadata,
      spec: { replicas },
    });
    const headers = { "Content-Type": "application/json" };
    await this.#ask({ path, method: "PUT", headers, body }, asking);
  }

  list(path: string, asking: Asking): Promise<readonly unknown[]> {
    return allPages(path, async (next) => {
      const query = new URLSearchParams({ limit: String(PAGE_SIZE) });
      if (next !== "") query.set("continue", next);
      const answer = await this.#ask({ path: `${path}?${query}` }, asking);
      return { items: listAt(answer, "items"), next: textAt(answer, "metadata", "continue") };
    });
  }

  #ask(request: Omit<CloudRequest, "server" | "tls">, asking: Asking): Promise<unknown> {
    const { servers, token, tls } = this.#access;
    return askAny(servers, async (server) => {
      const held = await token();
      const headers = {
        Accept: "application/json",
        ...request.headers,
        ...(held === "" ? {} : { Authorization: `Bearer ${held}` }),
      };
      return await askCloudJson({ ...request, server, tls, headers }, asking);
    });
  }
}

function scalePath({ namespace, kind, name }: Workload): string {
  const group = kind === "replicationcontrollers" ? "/api/v1" : "/apis/apps/v1";
  const [space, object] = [namespace, name].map(encodeURIComponent);
  return `${group}/namespaces/${space}/${kind}/${object}/scale`;
}

/** Absent means none: Kubernetes leaves out what is 0. */
function replicasIn(scale: unknown): number {
  if (memberAt(scale, "spec") === undefined) throw new Error("the answer has no scale");
  return numberAt(scale, "spec", "replicas") ?? 0;
}
