import { expect, test } from "bun:test";
import { netLabProblem } from "#scripts/lab/net-lab.ts";
import { binaryOf, LAST_RELEASE } from "#test/released/releases.ts";
import { until } from "#test/support/until.ts";
import { CHART, OPERATOR } from "./deployments.ts";
import { StatefulSet } from "./stateful-set.ts";

const slow = test.skipIf(netLabProblem() !== undefined);

async function expectSentOnce(set, alert) {
  set.fire(alert);
  await set.received(`${alert} firing`);
  set.resolve(alert);
  await set.received(`${alert} resolved`);
  expect(set.sent.filter((line) => line === `${alert} firing`)).toHaveLength(1);
}

slow.each([
  ["the operator", OPERATOR],
  ["the chart", CHART],
])(
  "%s: pods that were scaled away return with their volumes, and revive nothing",
  async (_name, deployment) => {
    await using set = await StatefulSet.open(deployment);
    set.isPersistent = true;
    await set.scale(3);
    const id = await set.silence(2, "Expired");
    await set.settled(["Expired"]);
    await set.scale(1);
    await set.settled(["Expired"]);
    await set.expire(0, id);
    await set.silence(0, "New");
    await expectSentOnce(set, "Alone");
    await set.scale(3);
    await set.settled(["New"]);
    await expectSentOnce(set, "Together");
  },
);

slow(
  "members that forget each other in a partition keep sending, and unite afterwards",
  async () => {
    await using set = await StatefulSet.open({
      ...CHART,
      more: ["--cluster.reconnect-timeout=5s"],
    });
    await set.scale(3);
    const id = await set.silence(0, "Expired");
    await set.settled(["Expired"]);
    set.network.cut([0, 1], [2]);
    await until("both sides have forgotten the other", async () => {
      const [most, lone] = [await set.stateOf(set.pods[0]), await set.stateOf(set.pods[2])];
      return (
        (most.members === 2 &&
          most.failed + lone.failed === 0 &&
          lone.health.includes("cannot join")) || [most, lone]
      );
    });
    await Promise.all([set.expire(0, id), set.silence(0, "Left"), set.silence(2, "Right")]);
    await set.pods[2].request("/api/v2/alerts", "POST", [{ labels: { alertname: "Cut" } }]);
    await set.received("Cut firing");
    set.fire("Cut");
    set.network.heal();
    await set.settled(["Left", "Right"]);
    await expectSentOnce(set, "United");
  },
);

slow(
  "pods of the last release and current ones join each other, and the upgrade leaves no failed member",
  async () => {
    const released = await binaryOf(LAST_RELEASE);
    await using set = await StatefulSet.open(OPERATOR);
    await set.start(0, released);
    await set.silence(0, "Old");
    await set.start(1);
    await set.silence(1, "New");
    await set.start(2, released);
    await set.settled(["New", "Old"]);
    await expectSentOnce(set, "Mixed");
    await set.scale(3);
    await set.settled(["New", "Old"]);
    const rolledBack = await set.start(2, released);
    await until(
      "the last release has joined",
      async () => (await set.silencesOf(rolledBack)).length === 2,
    );
  },
);

slow("a single pod without a volume hands its silences on when the set is scaled up", async () => {
  await using set = await StatefulSet.open(CHART);
  await set.scale(1);
  await set.silence(0, "Kept");
  await expectSentOnce(set, "Alone");
  await set.scale(2);
  await set.settled(["Kept"]);
});
