/**
 * One local server that answers as the APIs of Kubernetes, Docker and Amazon's Auto Scaling do, and
 * remembers how many copies there are.
 *
 * Shapes of requests and answers are those of
 * https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/deployment-v1/ (scale),
 * https://docs.docker.com/reference/api/engine/ (ServiceInspect, ServiceUpdate) and
 * https://docs.aws.amazon.com/autoscaling/ec2/APIReference/ (DescribeAutoScalingGroups,
 * SetDesiredCapacity).
 */

export class CloudMock {
  /** Replica counts by name. */
  readonly copies = new Map<string, number>();
  /** Requests as `METHOD path`, with the requested count for changes. */
  readonly asked: string[] = [];
  /** The last `Authorization`. */
  authorization = "";
  readonly #server: Bun.Server<undefined>;
  #version = 7;
  /** Kubernetes has its own, or an update of a Swarm service would make a request conflict. */
  readonly #scaleVersion = 7;

  constructor() {
    this.#server = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: (request) => this.#answer(request),
    });
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}`;
  }

  /** The requests that changed a replica count. */
  get changes(): readonly string[] {
    return this.asked.filter((line) => line.includes(" -> "));
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(request.url);
    const body = await request.text();
    this.authorization = request.headers.get("Authorization") ?? "";
    this.asked.push(`${request.method} ${pathname}`);
    if (pathname.endsWith("/scale")) return this.#scale(pathname, body);
    if (pathname === "/_ping") return new Response("OK", { headers: { "Api-Version": "1.47" } });
    if (pathname.includes("/services/")) return this.#service(pathname, searchParams, body);
    if (pathname === "/") return this.#group(new URLSearchParams(body));
    return Response.json({ message: "page not found" }, { status: 404 });
  }

  #resize(name: string, copies: number): void {
    this.copies.set(name, copies);
    this.asked.push(`${name} -> ${copies}`);
  }

  #scale(path: string, body: string): Response {
    const name = path.split("/").at(-2) ?? "";
    const known = this.copies.get(name);
    if (known === undefined) {
      const message = `deployments.apps "${name}" not found`;
      return Response.json({ kind: "Status", status: "Failure", message }, { status: 404 });
    }
    const metadata = { name, namespace: "default", resourceVersion: String(this.#scaleVersion) };
    if (body !== "") {
      const sent = JSON.parse(body);
      if (sent.metadata.resourceVersion !== metadata.resourceVersion) {
        return Response.json({ message: "the object has been modified" }, { status: 409 });
      }
      this.#resize(name, sent.spec.replicas);
    }
    const replicas = this.copies.get(name);
    const spec = replicas === 0 ? {} : { replicas };
    return Response.json({ kind: "Scale", apiVersion: "autoscaling/v1", metadata, spec });
  }

  #service(path: string, query: URLSearchParams, body: string): Response {
    const [, name = ""] = /^\/v1\.47\/services\/([^/]+)/.exec(path) ?? [];
    const known = this.copies.get(name);
    if (known === undefined) {
      return Response.json({ message: `service ${name} not found` }, { status: 404 });
    }
    if (path.endsWith("/update")) {
      const { Mode, TaskTemplate } = JSON.parse(body);
      if (query.get("version") !== String(this.#version) || TaskTemplate === undefined) {
        return Response.json({ message: "update out of sequence" }, { status: 500 });
      }
      this.#version++;
      this.#resize(name, Mode.Replicated.Replicas);
      return Response.json({ Warnings: null });
    }
    return Response.json({
      ID: name,
      Version: { Index: this.#version },
      Spec: {
        Name: name,
        TaskTemplate: { ContainerSpec: { Image: "web:1" } },
        Mode: { Replicated: { Replicas: known } },
      },
    });
  }

  #group(call: URLSearchParams): Response {
    const action = call.get("Action") ?? "";
    const xml = (inside: string, status = 200): Response =>
      new Response(
        `<${action}Response xmlns="http://autoscaling.amazonaws.com/doc/2011-01-01/">
${inside}<ResponseMetadata><RequestId>7c6e177f</RequestId></ResponseMetadata></${action}Response>`,
        {
          status,
        },
      );
    if (action === "SetDesiredCapacity") {
      this.#resize(call.get("AutoScalingGroupName") ?? "", Number(call.get("DesiredCapacity")));
      return xml("");
    }
    const name = call.get("AutoScalingGroupNames.member.1") ?? "";
    const size = this.copies.get(name);
    const group = `<member><AutoScalingGroupName>${name}</AutoScalingGroupName><MinSize>0</MinSize>
<DesiredCapacity>${size}</DesiredCapacity></member>`;
    return xml(`<DescribeAutoScalingGroupsResult><AutoScalingGroups>${size === undefined ? "" : group}
</AutoScalingGroups></DescribeAutoScalingGroupsResult>`);
  }
}
