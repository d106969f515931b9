/** A site in the middle of an incident, so that most tables have rows. */

import { Site } from "../paging/site.ts";
import { TUTORIAL } from "../paging/story.ts";

export const NEXT = 120;

const SCRIPT = `dbrp "telegraf"."autogen"
stream|from().measurement('disk').groupBy('host')
|alert().message('{{ index .Tags "host" }} is {{ index .Fields "used" }}% full')
.crit(lambda: "used" > 95.0).stateChangesOnly()`;
/** The alerts of a script without handlers go through the routes. */
const SCRIPTS = { disk: SCRIPT, inline: `${SCRIPT}.ntfy().topic('chris-0')` };

const ROUTES = `route: {receiver: health, group_by: [alertname], group_wait: 5s, group_interval: 30s, routes: [
  {matchers: [host =~ ".+"], receiver: hook, continue: true}, {matchers: [host =~ ".+"], receiver: pager}]}
receivers: [{name: health, webhook_configs: [{url: "http://127.0.0.1/health"}]},
  {name: hook, webhook_configs: [{url: "http://127.0.0.1/hook"}]},
  {name: pager, rota_configs: [{rota: ops, next: ${NEXT}s}]}]`;

/** Nobody responds to alpha. Anna acknowledges bravo, delta is silenced, and echo has resolved. */
export async function busyNight(members) {
  const site = new Site({ ...TUTORIAL, members, owners: members, health: true });
  site.call(async ({ cluster: { oncall, routes }, tasks }) => {
    for (const id of ["anna", "ben"]) {
      const ways = [{ kind: "ntfy", options: { topic: `${id}-0` } }];
      await oncall.savePerson({ id, zone: "UTC", ways, away: [] });
    }
    await oncall.saveRota({ id: "ops", zone: "UTC", people: ["anna", "ben"], turn: "weekly" });
    await routes.save({ file: "alertmanager.yml", text: ROUTES, templates: [] }, true);
    const task = { templateId: "", vars: {}, dbrps: [], status: "enabled", cluster: members > 1 };
    for (const [id, script] of Object.entries(SCRIPTS))
      await tasks.tasks.create({ ...task, id, script });
  });
  await site.begin();
  const matchers = [{ name: "tag:host", value: "delta" }];
  await site.request("alerts/silences", { matchers, duration: "2h", author: "anna" });
  await site.request("alerts/marks", { text: "deployment" });
  await site.request("check-ins/backup?every=1d", "");
  await write(site, { alpha: 97, bravo: 97, delta: 97, echo: 97 });
  await site.until(10);
  await write(site, { echo: 40 });
  const { events } = await site.get("alerts/events?min-level=WARNING");
  const bravo = events.filter(({ id }) => id.includes("bravo"));
  const alerts = bravo.map(({ id, topic }) => ({ topic, event: id }));
  await site.request("alerts/acks", { alerts, user: "anna" });
  await site.until(45);
  return site;
}

/** Like Telegraf, it writes to every member. */
export async function write(site, percents) {
  const atMs = site.wallMs;
  const lines = Object.entries(percents).map(
    ([host, used]) => `disk,host=${host} used=${used} ${atMs}`,
  );
  for (const member of site.sim.ready())
    await site.request("write?db=telegraf&rp=autogen&precision=ms", lines.join("\n"), { member });
}

/** Kills the members, and calls `whileDown` before they start again. */
export async function restart(site, members, whileDown = () => {}) {
  for (const member of members) member.crash(false);
  whileDown();
  for (const member of members) member.start();
  const endAt = site.now + 60;
  while (site.sim.ready().length < site.sim.members.length) {
    if (site.now > endAt) throw new Error("a member has not started");
    await site.until(site.now + 0.5);
  }
}

/** Returns who was told since a second that the host fires, or that it has resolved. */
export function receiversOf(site, host, list: "pages" | "recoveries", since = 0) {
  // Chris gets only the script's own message.
  const text = `${host} is ${list === "pages" ? 97 : 40}%`;
  const says = (one) => (one.to === "chris" ? one.text.includes(text) : one[list].includes(host));
  const messages = site.messages.filter((one) => one.at >= since && says(one));
  return [...new Set(messages.map(({ to }) => to))].sort();
}
