/**
 * Services of a Docker Swarm, through the API of one of its managers.
 *
 * A service is changed by sending back its whole description with the number of its version; a manager refuses when somebody
 * else was faster. Requests name the version of the API that the engine speaks, since those without one will be refused.
 */

import { encodeJson } from "#lib/formats/json.ts";
import { memberAt, numberAt, textAt } from "#lib/formats/json-access.ts";
import type { TlsContents } from "../tls-files.ts";
import { type Asking, askAny, askCloud, askCloudJson } from "./request.ts";

export interface SwarmAccess {
  /** `http://`, `https://`, `tcp://` or `unix://` each. */
  readonly servers: readonly string[];
  readonly tls: TlsContents;
}

export class SwarmApi {
  readonly #access: SwarmAccess;

  constructor({ servers, tls }: SwarmAccess) {
    this.#access = { servers: servers.map((server) => serverOf(server, tls)), tls };
  }

  /** Rejects when no manager answers. */
  async check(asking: Asking): Promise<void> {
    await this.#on(asking, (server) =>
      askCloudJson({ ...server, path: `${server.path}/swarm` }, asking),
    );
  }

  async replicas(service: string, asking: Asking): Promise<number> {
    return await this.#on(asking, async (server) =>
      replicasIn(service, await this.#service(server, service, asking)),
    );
  }

  async setReplicas(service: string, replicas: number, asking: Asking): Promise<void> {
    await this.#on(asking, async (server) => {
      const found = await this.#service(server, service, asking);
      if (replicasIn(service, found) === replicas) return;
      const spec = memberAt(found, "Spec");
      const mode = { Replicated: { Replicas: replicas } };
      const id = encodeURIComponent(textAt(found, "ID"));
      const version = textAt(found, "Version", "Index");
      await askCloud(
        {
          ...server,
          method: "POST",
          headers: { "Content-Type": "application/json" },
          path: `${server.path}/services/${id}/update?version=${version}`,
          body: encodeJson({ ...(spec as object), Mode: mode }),
        },
        asking,
      );
    });
  }

  #service(server: Versioned, service: string, asking: Asking): Promise<unknown> {
    const path = `${server.path}/services/${encodeURIComponent(service)}`;
    return askCloudJson({ ...server, path }, asking);
  }

  #on<T>(asking: Asking, run: (server: Versioned) => Promise<T>): Promise<T> {
    const { servers, tls } = this.#access;
    return askAny(servers, async (server) => {
      const { headers } = await askCloud({ server, tls, path: "/_ping" }, asking);
      const version = headers.get("Api-Version") ?? "";
      return await run({ server, tls, path: version === "" ? "" : `/v${version}` });
    });
  }
}

interface Versioned {
  readonly server: string;
  readonly tls: TlsContents;
  readonly path: string;
}

/** `tcp://` is how Docker names what is HTTP, with TLS where there are certificates. */
function serverOf(server: string, { ca, cert }: TlsContents): string {
  const scheme = ca === undefined && cert === undefined ? "http" : "https";
  return server.replace(/^tcp:/, `${scheme}:`);
}

function replicasIn(service: string, found: unknown): number {
  const mode = memberAt(found, "Spec", "Mode", "Replicated");
  if (mode === undefined) throw new Error(`service ${JSON.stringify(service)} is not replicated`);
  // Where nobody says, there is one.
  return numberAt(mode, "Replicas") ?? 1;
}
