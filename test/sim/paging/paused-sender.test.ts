/** Short incidents while the sender is paused, or all members are down. Times are seconds since the alert fired. */

import { expect, test } from "bun:test";
import { RULES_TOPIC } from "#alert/events/event.ts";
import { repeats } from "#test/support/tier.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { Site } from "./site.ts";

const ROUTES = `route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 30s}
receivers:
  - name: team
    webhook_configs: [{url: "http://127.0.0.1/route"}]
    rota_configs: [{rota: grouped, group: true}, {rota: delayed, after: 5s}]`;
const SCRIPT = `stream|from().measurement('m')|alert().id('disk').crit(lambda: "v" > 0)`;

/** Returns what each receiver gets. `+` is a firing notification, and `-` a recovery. */
async function signsOf({
  source,
  rank = 0,
  pause: [pausesAt, resumesAt] = [],
  down: [stopsAt, startsAgainAt] = [],
  members = 3,
  resolvesAt,
  silenceS = 0,
}) {
  using site = new Site({ members, owners: members, source });
  const signs = { route: "", grouped: "", delayed: "" };
  site.service = {
    respond(_, { body }) {
      const { status, title = "", topic = "route" } = JSON.parse(Buffer.from(body).toString());
      if (topic in signs) signs[topic] += /^resolved/i.test(status ?? title) ? "-" : "+";
      return new Response();
    },
  };
  for (const id of ["grouped", "delayed"]) {
    const ways = [{ kind: "ntfy", options: { topic: id } }];
    site.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "UTC", ways }));
    const rota = { id, zone: "UTC", people: [id], turn: "weekly" };
    site.call(({ cluster }) => cluster.oncall.saveRota(rota));
  }
  const file = { file: "a.yml", text: ROUTES, templates: [] };
  site.call(({ cluster }) => cluster.routes.save(file, true));
  const task = { id: "disk", script: SCRIPT, status: "enabled", templateId: "", vars: {} };
  site.call(({ tasks }) => tasks.tasks.create({ ...task, dbrps: [DBRP], cluster: members > 1 }));
  await site.begin();
  const paused = site.ownerOf(RULES_TOPIC, rank);
  const others = site.sim.members.filter((one) => one !== paused);
  const startsAt = new Date(site.wallMs);
  if (silenceS > 0) {
    const matchers = [{ name: "alertname", value: "disk", isRegex: false }];
    const endsAt = new Date(site.wallMs + 1_000 * silenceS);
    await site.request("/api/v2/silences", {
      matchers,
      startsAt,
      endsAt,
      createdBy: "a",
      comment: "b",
    });
  }
  for (let second = 0; second < 150; second++) {
    if (second === pausesAt) paused.pause();
    if (second === resumesAt) paused.resume();
    if (second === stopsAt) {
      await site.stayDown(startsAgainAt - stopsAt);
      second = startsAgainAt;
    }
    const isBad = second < resolvesAt;
    if (source === "disk") {
      const body = Buffer.from(`m v=${Number(isBad)} ${site.wallMs}`);
      for (const one of paused.paused ? others : site.sim.members)
        one.run(() => void serverOf(one).engine.write({ ...DBRP, precision: "ms", body }));
    } else if (second === 0 || second === (startsAgainAt ?? resolvesAt)) {
      const endsAt = new Date(startsAt.getTime() + 1_000 * (isBad ? 240 : resolvesAt));
      const alerts = JSON.stringify([{ labels: { alertname: "disk" }, startsAt, endsAt }]);
      await site.request("/api/v2/alerts", alerts, { member: others[0] ?? paused });
    }
    await site.until(second + 1);
  }
  return signs;
}

const all = (signs) => ({ route: signs, grouped: signs, delayed: signs });

test.each(
  ["disk", "posted"].flatMap((source) =>
    repeats([
      [source, 0, [1, 60]],
      [source, 0, [0, 60]],
      [source, 0, [1, 11]],
      [source, 1, [1, 60]],
    ]),
  ),
)(
  "an incident that outlasts the delay and resolves before the takeover is sent (%s, rank %i, pause %j)",
  async (source, rank, pause) =>
    expect(await signsOf({ source, rank, pause, resolvesAt: 9 })).toEqual(all("+-")),
);

// A silent sender may only be cut off, and may have paged, so a recovery is allowed.
test.each(repeats(["disk", "posted"]))(
  "a spike during the pause pages nobody (%s)",
  async (source) => {
    const signs = await signsOf({ source, pause: [0, 60], resolvesAt: 3 });
    expect(Object.values(signs).join("")).not.toContain("+");
  },
);

test.each(repeats(["disk", "posted"]))(
  "an incident that was sent before the pause is not sent again (%s)",
  async (source) =>
    expect(await signsOf({ source, pause: [7, 60], resolvesAt: 9 })).toEqual(all("+-")),
);

test.each(repeats(["disk", "posted"]))(
  "a silenced incident during the pause pages nobody (%s)",
  async (source) =>
    expect(await signsOf({ source, pause: [1, 60], resolvesAt: 9, silenceS: 10 })).toEqual(all("")),
);

test.each([
  [1, "outlasts", 20, "+-"],
  [3, "outlasts", 20, "+-"],
  [1, "is shorter than", 3, ""],
])(
  "a posted incident that ends while %i members are down pages only if it is long (it %s the delay)",
  async (members, _, resolvesAt, signs) =>
    expect(await signsOf({ source: "posted", members, down: [2, 40], resolvesAt })).toEqual(
      all(signs),
    ),
);
