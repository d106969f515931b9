/** A member boots while its peers are silent. Its receivers have DNS names. */

import { expect, test } from "bun:test";
import { repeats } from "#test/support/tier.ts";
import { busyNight, NEXT, receiversOf, write } from "../storage/busy-night.ts";

test.each(repeats([15, 8, 25]))(
  "a member that boots %i s before its network does not escalate what was acknowledged meanwhile",
  async (seconds) => {
    using site = await busyNight(2);
    site.lookupMs = 10;
    site.impair("cut", "prometheus", 0);
    const { member } = site.outage;
    member.crash(true);
    await site.until(60);
    const { events } = await site.get("alerts/events?min-level=WARNING");
    const alerts = events.map(({ id, topic }) => ({ topic, event: id }));
    await site.request("alerts/acks", { alerts, user: "anna" });
    await site.until(NEXT + 30);
    await site.start(member);
    await site.until(site.now + seconds);
    site.outage.heal(seconds);
    await site.until(site.now + 30);
    await write(site, { echo: 97 });
    await site.until(site.now + 60);
    expect(receiversOf(site, "alpha", "pages")).not.toContain("ben");
    expect(receiversOf(site, "echo", "pages", NEXT)).toContain("anna");
  },
);

test.each(repeats([5_000, 10, 12_000]))(
  "a member that boots without its peers escalates if a DNS lookup takes %i ms",
  async (lookupMs) => {
    using site = await busyNight(2);
    site.lookupMs = lookupMs;
    for (const member of site.sim.members) member.crash(true);
    await site.until(NEXT + 30);
    await site.start(site.sim.members[0]);
    await site.until(site.now + 30);
    expect(receiversOf(site, "alpha", "pages", NEXT)).toContain("ben");
    const since = site.now;
    await write(site, { echo: 97 });
    await site.until(since + 45);
    expect(receiversOf(site, "echo", "pages", since)).toContain("anna");
  },
);
