/** One team's server on virtual time: ten people, a rota, a chat, and rules for disks and pods. */

import { STARTER_FILES } from "#manual/starter.ts";
import { Site } from "../paging/site.ts";
import { TUTORIAL } from "../paging/story.ts";

export const PEOPLE = "anna ben chris dana emil fay gus hana ivo jo".split(" ");
export const diskId = (host) => `disk:host=${host},path=/data`;

const ROUTES = `route:
  receiver: chat
  group_by: [alertname]
  group_wait: 5s
  group_interval: 10s
  repeat_interval: 24h
  routes: [{matchers: [severity = critical], receiver: pager}]
receivers:
  - {name: chat, service_configs: [{kind: ntfy, options: {topic: chat}}]}
  - {name: pager, rota_configs: [{rota: ops, next: 15m, group: true}]}
`;

const podRule = (limit) => `dbrp "telegraf"."autogen"
stream
    |from().measurement('pod').groupBy('pod')
    |alert().warn(lambda: "restarts" > ${limit}).stateChangesOnly()
`;

export class Team {
  readonly site = new Site(TUTORIAL);
  /** What people and the chat have got. */
  readonly messages = [];

  static async open(startMs: number): Promise<Team> {
    const team = new Team();
    fetch.mockImplementation(async (_, { body }) => {
      const { message, title, topic } = JSON.parse(Buffer.from(body).toString());
      team.messages.push({ to: topic, title, message });
      fetch.mockClear();
      return Response.json({});
    });
    await team.skipTo(startMs);
    team.site.call(async ({ cluster: { oncall, routes } }) => {
      for (const id of PEOPLE)
        await oncall.savePerson({
          id,
          name: id,
          zone: "UTC",
          ways: [{ kind: "ntfy", options: { topic: id } }],
        });
      await oncall.saveRota({ id: "ops", zone: "UTC", people: PEOPLE, turn: "weekly" });
      const error = await routes.save(
        { file: "alertmanager.yml", text: ROUTES, templates: [] },
        true,
      );
      if (error) throw new Error(error);
    });
    // The API's services include those of the tasks, and `apply` needs two more.
    team.site.call(async ({ tasks }) =>
      Object.assign(tasks, { advice: () => [], language: tasks.services.language }),
    );
    await team.apply({ disk: STARTER_FILES.get("disk.tick"), pods: podRule(3) });
    return team;
  }

  apply(scripts) {
    const definitions = Object.entries(scripts).map(([id, script]) => ({
      kind: "task",
      path: `tasks/${id}.tick`,
      body: { id, script },
    }));
    return this.site.request("definitions/apply", { definitions });
  }

  editPodRule(limit: number) {
    return this.apply({ pods: podRule(limit) });
  }

  /** Only the wall clock moves through quiet time. */
  async skipTo(wallMs: number) {
    const jumpMs = Math.max(0, wallMs - this.site.wallMs);
    for (const member of this.site.sim.members) member.wallOffsetMs += jumpMs;
    await this.wait(10);
  }

  skip(ms: number) {
    return this.skipTo(this.site.wallMs + ms);
  }

  async wait(seconds: number) {
    for (let left = seconds; left > 0; left -= 2) {
      this.site.sim.run(2_000);
      await new Promise(setImmediate);
    }
  }

  /** Returns once the notifications have left. */
  async write(lines) {
    await this.site.request("write?db=telegraf&rp=autogen", lines.join("\n"));
    await this.wait(20);
  }

  setDisks(hosts, percent: number) {
    return this.write(
      hosts.map((host) => `disk,host=${host},mode=rw,path=/data used_percent=${percent}`),
    );
  }

  async acknowledge(hosts, more = {}) {
    const alerts = hosts.map((host) => ({ topic: "task.disk", event: diskId(host) }));
    await this.site.request("alerts/acks", {
      alerts,
      user: this.pages().at(-1)?.to ?? PEOPLE[0],
      ...more,
    });
    await this.wait(12);
  }

  silence(host: string, lengthMs: number) {
    const [startsAt, endsAt] = [0, lengthMs].map((ms) => new Date(this.site.wallMs + ms));
    const matchers = [{ name: "host", value: host, isRegex: false }];
    return this.site.request("/api/v2/silences", {
      matchers,
      startsAt,
      endsAt,
      createdBy: "anna",
      comment: "maintenance",
    });
  }

  pages() {
    return this.messages.filter(({ title, to }) => to !== "chat" && title.startsWith("Critical"));
  }

  [Symbol.dispose]() {
    this.site[Symbol.dispose]();
  }
}
