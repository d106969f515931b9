/** Threads and buttons on three members that have no public URL. */

import { expect, test } from "bun:test";
import { point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { labelsOf, SlackMock, textOf } from "#test/support/chat/slack-mock.ts";
import { keysOf, TelegramMock } from "#test/support/chat/telegram-mock.ts";
import { found, until } from "#test/support/until.ts";
import { ANNA, anna, api, apply, chatSections } from "./chat-lab.ts";

const SLACK = { kind: "slack", options: { channel: "#ops" } };
const TELEGRAM = { kind: "telegram", options: { "chat-id": "-100" } };

const ROUTES = `route: {receiver: ops, group_by: [alertname], group_wait: 1s, group_interval: 1s}
receivers: [{name: ops, service_configs: ${JSON.stringify([SLACK, TELEGRAM])}}]`;

const handlers = (topic, more = {}) =>
  [SLACK, TELEGRAM].map((one) => ["handler", { topic, id: one.kind, ...one, ...more }]);

const topicOfFirstMember = (cluster) =>
  Array.from({ length: 100 }, (_, i) => `chat${i}`).find(
    (one) => cluster.ranking(one)[0] === cluster.at(0),
  );

test.each([
  ["a handler", ["a"], (topic) => handlers(topic)],
  ["a group", ["a", "b"], (topic) => handlers(topic, { group: { wait: "1s", interval: "1s" } })],
  ["a route", ["a", "b"], () => [["alertmanager", { text: ROUTES }]]],
])(
  "after the sender of %s is killed, a click counts and the thread continues",
  async (name, hosts, definitions) => {
    using slack = new SlackMock();
    using telegram = new TelegramMock();
    const cluster = await TestCluster.open({
      alert: `delay-per-member = "2s"\n${name === "a route" ? 'route-topics = ["chat*"]' : ""}`,
      sections: (host) => chatSections(slack, telegram, host),
    });
    await using _ = { [Symbol.asyncDispose]: () => cluster.close() };
    // The first member polls Telegram, so it should be the one that is killed.
    const topic = topicOfFirstMember(cluster);
    await cluster.defineTask(topic);
    await apply(cluster.at(0).process.url, anna, ...definitions(topic));
    await cluster.settled();
    const write = (level, second, members) =>
      cluster.write(hosts.map((host) => point(host, level, second)).join("\n"), members);
    const conflicts = telegram.conflicts;

    await write("CRITICAL", 1);
    const root = await found("the page in Slack", () => slack.roots("#ops")[0]);
    const page = await found("the page in Telegram", () => telegram.messages[0]);
    await cluster.allSent(topic);
    await cluster.allSent("prometheus");
    const respond = (action) =>
      api(cluster.at(2).process.url, "/alerts/acks", {
        alerts: [{ topic, event: "*" }],
        action,
        user: "ben",
      });
    await respond("ack");
    await until("Slack shows Ben", () => /cknowledged by ben/.test(textOf(root)) || root);
    await respond("unack");
    await until("the button is back", () => labelsOf(root).length === 3 || root);
    expect(new Set(slack.edits)).toEqual(new Set([root.caller]));

    const sender = cluster.members.find(({ process }) => process.url.includes(`${root.caller}:`));
    const left = cluster.members.filter((member) => member !== sender);
    await sender.process.kill("SIGKILL");
    await until("Slack has noticed", () => slack.sockets.size === 2);

    await slack.click(root, "Acknowledge", ANNA.slack);
    await until("Slack shows it", () => /Acknowledged by .*Anna\./.test(textOf(root)) || root);
    expect(labelsOf(root)).toEqual(["Silence"]);
    for (const { process } of left) {
      await until("the acknowledgements", async () => {
        const { acks } = await api(process.url, "/alerts/acks");
        return (
          Bun.deepEquals(
            acks.map(({ user }) => user),
            hosts.map(() => "anna"),
          ) || acks
        );
      });
    }

    telegram.click(page, "Silence", ANNA.telegram);
    await until(
      "Telegram shows it",
      () => page.text.includes("Silenced by Anna until") || telegram.answers,
    );
    expect(page.text).toMatch(/Acknowledged by .*Anna\./);
    expect([keysOf(page), telegram.conflicts]).toEqual([[], conflicts]);
    const { url } = left[0].process;
    for (const { id } of await api(url, "/api/v2/silences"))
      await api(url, `/api/v2/silence/${id}`, undefined, "DELETE");

    await write("OK", 2, left);
    await until(
      "the first message is resolved",
      () => /Resolved: /.test(textOf(root)) || slack.messages,
    );
    // The edit does not wait for the group's interval.
    const recovery = await found("the recovery", () => slack.messages[1]);
    expect(slack.roots("#ops")).toEqual([root]);
    expect(recovery).toMatchObject({ thread_ts: root.ts, reply_broadcast: false });
    expect([/Acknowledged by .*Anna/.test(textOf(root)), labelsOf(root)]).toEqual([true, []]);
  },
);
