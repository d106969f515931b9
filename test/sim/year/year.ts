/**
 * Plays a team's year: 200 hosts, changing pods, a daily apply and silence, about 100 alerts a day,
 * and a few alerts that never end. Most nights have one outage that pages the person on call.
 */

import { SeededRandom } from "#lib/random.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";
import { Team } from "./team.ts";

const HOSTS = Array.from({ length: 200 }, (_, i) => `host${i}`);
const [HEALTHY, WARNING, CRITICAL] = [40, 88, 97];
/** On these days, a host is retired while its alert fires. */
const RETIREMENTS = [0, 20, 120];

/** The last day ends at the midnight before `endMs`. `outages` has the hosts of each paging incident. */
export async function playYear({ seed = 1, days = 365, endMs }) {
  const random = new SeededRandom(seed);
  const someHosts = (count) => HOSTS.slice(random.below(HOSTS.length - count)).slice(0, count);
  const startMs = (Math.floor(endMs / DAY_MS) - days) * DAY_MS;
  const team = await Team.open(startMs);
  const planted = { outages: [], retired: [], alerts: 0, days: [] };

  async function fail(hosts, percent) {
    planted.alerts += hosts.length;
    await team.setDisks(hosts, percent);
  }

  async function page(hosts) {
    planted.outages.push(hosts);
    await fail(hosts, CRITICAL);
    await team.acknowledge(hosts);
  }

  async function recover(hosts) {
    await team.skip((10 + random.below(40)) * MINUTE_MS);
    await team.setDisks(hosts, HEALTHY);
  }

  for (let day = 0; day < days; day++) {
    const at = (hour) => team.skipTo(startMs + day * DAY_MS + hour * HOUR_MS);
    planted.days.push({ startMs: startMs + day * DAY_MS, alertsBefore: planted.alerts });
    await at(2);
    await team.setDisks(HOSTS, HEALTHY);
    if (random.below(5) > 0) {
      const hosts = someHosts(1 + random.below(30));
      await page(hosts);
      await recover(hosts);
    }

    await at(11);
    await team.editPodRule(3 + (day % 2));
    const pods = (failing) =>
      Array.from(
        { length: 60 },
        (_, i) => `pod,pod=shop-${day}-${i} restarts=${i < failing ? 9 : 0}`,
      );
    await team.write(pods(30));
    planted.alerts += 30;
    const filling = someHosts(40 + random.below(35));
    await fail(filling, WARNING);
    await recover(filling);
    await team.write(pods(0));

    await at(14);
    const serviced = someHosts(1);
    await team.silence(serviced[0], 2 * HOUR_MS);
    await fail(serviced, CRITICAL);
    await recover(serviced);

    if (!RETIREMENTS.includes(day)) continue;
    await at(18);
    planted.retired.push(`retired${day}`);
    await page(planted.retired.slice(-1));
  }
  await team.skipTo(startMs + days * DAY_MS);
  return { team, planted };
}
