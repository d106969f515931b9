import { expect, test } from "bun:test";
import { netLabProblem } from "#scripts/lab/net-lab.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { until } from "#test/support/until.ts";
import { DEPLOYMENTS, OPERATOR } from "./deployments.ts";
import { DEBIAN, StatefulSet } from "./stateful-set.ts";

const slow = test.skipIf(
  (netLabProblem() ?? missingProgram("prometheus-alertmanager")) !== undefined,
);

const hasSilences = (set, pods, wanted) =>
  until(`the silences are ${wanted}`, async () => {
    const all = await Promise.all(pods.map((pod) => set.silencesOf(pod)));
    return all.every((one) => Bun.deepEquals(one, wanted)) || all;
  });

slow.each(Object.keys(DEPLOYMENTS))(
  "%s: pods are swapped, replaced and scaled down without a loss",
  async (name) => {
    await using set = await StatefulSet.open(DEPLOYMENTS[name]);
    const first = await set.start(0, DEBIAN);
    const [here, there] = [
      await set.silence(0, "ExpiredHere"),
      await set.silence(0, "ExpiredThere"),
    ];
    await set.silence(0, "Muted");
    for (const i of [1, 2]) await set.start(i, DEBIAN);
    await hasSilences(set, set.pods, ["ExpiredHere", "ExpiredThere", "Muted"]);
    for (const alert of ["Muted", "Lasting", "EndsInSwap"]) set.fire(alert);
    await set.received("Lasting firing", "EndsInSwap firing");

    expect(await set.silencesOf(await set.start(2))).toEqual(await set.silencesOf(first));
    await set.expire(2, here);
    set.fire("Swap");
    await set.start(1);
    await set.expire(0, there);
    await set.silence(0, "Late");
    await hasSilences(set, set.pods.slice(1), ["Late", "Muted"]);
    set.resolve("EndsInSwap");
    await set.start(0);
    await set.settled(["Late", "Muted"]);
    await set.received("Swap firing", "EndsInSwap resolved");

    for (const i of [2, 1, 0]) {
      set.fire(`Replaced${i}`);
      await set.pods[i].stop(i === 1 ? "SIGKILL" : "SIGTERM");
      expect(await set.silencesOf(await set.start(i))).toEqual(["Late", "Muted"]);
    }
    await set.settled(["Late", "Muted"]);
    await set.received("Replaced0 firing", "Replaced1 firing", "Replaced2 firing");

    await set.scale(2);
    await set.settled(["Late", "Muted"]);
    expect(
      set.sent.filter((line) => /^Muted|^(Lasting|Swap|Replaced.) resolved/.test(line)),
    ).toEqual([]);
    set.resolve("Lasting");
    set.fire("Last");
    await set.received("Lasting resolved", "Last firing");
    set.resolve("Last");
    await set.received("Last resolved");
    expect(set.sent.filter((line) => line === "Last firing")).toHaveLength(1);

    set.writeConfig("renamed");
    for (const pod of set.pods) {
      expect((await pod.request("/-/reload", "POST")).status).toBe(200);
      expect((await pod.get("/api/v2/receivers")).map(({ name }) => name)).toContain("renamed");
    }
    await set.settled(["Late", "Muted"]);
  },
);

slow(
  "the first of five pods becomes ready, imports a large state, and reports that it is alone",
  async () => {
    await using set = await StatefulSet.open(OPERATOR);
    set.replicas = 5;
    await set.start(0, DEBIAN);
    const names = Array.from({ length: 600 }, () => crypto.randomUUID()).sort();
    for (const name of names) await set.silence(0, name);
    const pod = await set.start(1);
    expect(await set.silencesOf(pod)).toEqual(names);
    await until("the health alert fires", async () =>
      (await set.stateOf(pod)).health.includes("cannot join its peers alertmanager-example-0."),
    );
  },
);
