/** Runs a scenario of the corpus against one binary, using only its commands and its API. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, Member } from "#scripts/lab/lab.ts";

export type Scenario = (session: Session) => Promise<void>;

export interface Observer {
  result(key: string, value: unknown): void;
  /** Resolves when the result of asynchronous work is complete, which usually takes `usualMs`. */
  wait(key: string, read: () => unknown, usualMs: number): Promise<void>;
}

export class Session {
  readonly #directory = mkdtempSync(join(tmpdir(), "kapacitor-meaning-"));
  readonly #members: Member[] = [];
  readonly #requests: { path: string; body: Record<string, unknown> }[] = [];
  readonly #receiver = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      this.#requests.push({ path: new URL(request.url).pathname, body: await request.json() });
      return new Response("ok");
    },
  });
  readonly receiver = this.#receiver.url.origin;
  readonly observer: Observer;
  readonly #launch: readonly string[];

  constructor(launch: readonly string[], observer: Observer) {
    this.#launch = launch;
    this.observer = observer;
  }

  /** Commands and requests go to the first member. */
  async start(config = "", http = "", environment: readonly string[] = []): Promise<Member> {
    const name = `member${this.#members.length}`;
    const directory = join(this.#directory, name);
    const member = await Member.create({
      name,
      host: "127.0.0.1",
      directory,
      config,
      http,
      launch: ["env", ...environment, ...this.#launch],
    });
    this.#members.push(member);
    return member;
  }

  /** Writes the routes of a new installation. */
  async initRoutes(directory: string): Promise<void> {
    const options = ["-no-start", "-no-test", "-config", "init.conf", "-notify", this.receiver];
    await Bun.$`${[...this.#launch, BINARY]} kapacitord init -starter starter -routes ${options} < /dev/null`
      .cwd(this.#directory)
      .quiet();
    await this.file(`${directory}/alertmanager.yml`, await this.read("starter/alertmanager.yml"));
  }

  async file(path: string, text: string): Promise<void> {
    await Bun.write(join(this.#directory, path), text);
  }

  read(path: string): Promise<string> {
    return Bun.file(join(this.#directory, path)).text();
  }

  /** Observes the exit code of a command, and returns its output. */
  async run(command: string, key = command): Promise<string> {
    const { exitCode, stdout } = await Bun.$`${[...this.#launch, BINARY, ...command.split(" ")]}`
      .cwd(this.#directory)
      .env({ ...process.env, KAPACITOR_URL: this.#members[0].url })
      .quiet()
      .nothrow();
    this.observer.result(key, exitCode);
    return stdout.toString().trim();
  }

  request(path: string, body?: string): Promise<Response> {
    return fetch(this.#members[0].url + path, {
      method: body === undefined ? "GET" : "POST",
      body,
    });
  }

  write(lines: string): Promise<Response> {
    return this.request("/kapacitor/v1/write?db=telegraf&rp=autogen&precision=s", lines);
  }

  /** Observes the bodies that each path of the receiver has got since the last call. */
  async received(key: string, view = (body): unknown => body): Promise<void> {
    const read = () => {
      const paths: Record<string, unknown[]> = {};
      for (const { path, body } of this.#requests)
        paths[path] = [...(paths[path] ?? []), view(body)];
      return Object.keys(paths)
        .sort()
        .map((path) => [path, ...paths[path]]);
    };
    await this.#observe(key, read, 3_000);
  }

  /** Observes the notifications of routes since the last call. Their groups have no order. */
  async notified(key: string): Promise<void> {
    const view = ({ body }) => `${body.status} ${body.groupLabels.alertname}`;
    await this.#observe(key, () => this.#requests.map(view).sort(), 45_000);
  }

  async #observe(key: string, read: () => unknown, usualMs: number): Promise<void> {
    await this.observer.wait(key, read, usualMs);
    this.observer.result(key, JSON.parse(JSON.stringify(read())));
    this.#requests.length = 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#members) await member.kill("SIGKILL");
    await this.#receiver.stop(true);
    rmSync(this.#directory, { recursive: true });
  }
}
