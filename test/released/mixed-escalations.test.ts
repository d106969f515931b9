/** Escalations continue while the members of the last release are upgraded one at a time. */

import { expect, test } from "bun:test";
import { point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { Webhook } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";
import { LAST_RELEASE, launcherOf } from "./releases.ts";

const PEOPLE = ["anna", "ben", "chris"];
const ALERTS_PER_STEP = 6;

test("a rolling upgrade during escalations loses no page, and repeats each at most once", async () => {
  const released = await launcherOf(LAST_RELEASE);
  const cluster = await TestCluster.open({ launch: () => released, alert: "" });
  const members = cluster.members.map(({ process }) => process);
  const phones = PEOPLE.flatMap((person) =>
    ["0s", "3s"].map((after) => ({ person, after, hook: new Webhook("127.0.0.1") })),
  );
  const create = async (method, path, body) => {
    const url = `${members[0].url}/kapacitor/v1/${path}`;
    const response = await fetch(url, { method, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  const hosts = [];
  /** Starts alerts, so that each step of the escalation is due for one of them at any time. */
  const fire = async () => {
    for (let i = 0; i < ALERTS_PER_STEP; i++) {
      hosts.push(`h${hosts.length}`);
      await cluster.write(point(hosts.at(-1), "CRITICAL", 0));
      await Bun.sleep(2_000);
    }
  };
  const countsOf = (level) =>
    phones.flatMap(({ person, after, hook }) =>
      hosts.map((host) => ({
        page: `${host} to ${person} after ${after}`,
        count: hook.received.filter((sent) => sent.id === host && sent.level === level).length,
      })),
    );
  const arrival = (level) => () => {
    const missing = countsOf(level).filter(({ count }) => count === 0);
    return missing.length === 0 || missing;
  };
  try {
    for (const id of PEOPLE) {
      const ways = phones
        .filter(({ person }) => person === id)
        .map(({ after, hook }) => ({ kind: "post", after, options: { url: hook.url } }));
      await create("PUT", `people/${id}`, { zone: "UTC", ways });
    }
    await create("PUT", "rotas/primary", {
      zone: "UTC",
      people: PEOPLE,
      turn: "weekly, monday 09:00",
    });
    const options = { rota: "primary", next: "8s" };
    await create("POST", "alerts/topics/t/handlers", { id: "page", kind: "oncall", options });
    await cluster.settled();
    await fire();
    for (const member of members) {
      expect(await member.kill("SIGTERM")).toBe(0);
      member.launch = [];
      await member.start();
      await until(`${member.name} is ready`, async () => (await fetch(`${member.url}/-/ready`)).ok);
      await fire();
    }
    await until("every page", arrival("CRITICAL"), 120_000);
    await cluster.write(hosts.map((host) => point(host, "OK", 1)).join(""));
    await until("every recovery", arrival("OK"), 120_000);
    expect(countsOf("CRITICAL").filter(({ count }) => count > 2)).toEqual([]);
  } finally {
    await cluster.close();
    await Promise.all(phones.map(({ hook }) => hook.close()));
  }
});
