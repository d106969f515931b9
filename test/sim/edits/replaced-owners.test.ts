/** What a member reports about an alert that was sent before the member owned its topic. */

import { expect, test } from "bun:test";
import { serverOf } from "../histories/sim-cluster.ts";
import { SCRIPT, Site } from "./site.ts";

test("a paged alert still names its receiver after its only owner is gone", () => {
  const site = new Site(3, { redundancy: 1, routeTopics: ["prometheus"] });
  const { sim } = site;
  // The redundancy applies from the next start.
  for (const member of sim.members) {
    member.crash(false);
    member.start();
  }
  sim.run(30_000);
  site.createTask({ script: SCRIPT.replace(".hook('inline')", "") });
  site.feed(20);
  expect(site.histories().plain).toBe("+");
  const isOwner = (member) => serverOf(member).cluster.topicReads.isLocal("web");
  const owners = sim.members.filter(isOwner);
  expect(owners).toHaveLength(1);
  owners[0].crash(false);
  sim.run(60_000);
  const successor = sim.ready().find(isOwner);
  const statuses = sim.call(({ alerts }) => alerts.reports.statuses("web", ["a"]), successor);
  expect(statuses.get("a").handlers).toContainEqual(
    expect.objectContaining({ handler: "plain", state: "sent" }),
  );
  expect(site.histories().plain).toBe("+");
});
