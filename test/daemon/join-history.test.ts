import { expect, test } from "bun:test";
import { JoinHistory } from "#daemon/cluster/join-history.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { promises } from "#test/cluster/rpc/fake-network.ts";
import { fakeServices } from "#test/http/support/fake-services.ts";

function server() {
  const { clock, log, store } = fakeServices();
  const start = async (isFirstStart = false) => {
    await promises();
    return Object.assign(new JoinHistory({ clock, log, store, isFirstStart }), {
      isInUse: () => false,
    });
  };
  return { clock, start };
}

test("a server is new for a day after its first start, also across a restart", async () => {
  const { clock, start } = server();
  await start(true);
  clock.advance(DAY_MS - 1);
  const restarted = await start();
  expect(restarted.admits("any")).toBe(true);
  clock.advance(1);
  expect(restarted.admits("any")).toBe(false);
});

test("an upgraded server admits only the cluster that it last belonged to", async () => {
  const { start } = server();
  const history = await start();
  history.record({ clusterId: "former", initialized: true });
  history.record({ clusterId: "alone", initialized: false });
  const restarted = await start();
  expect(["former", "alone", "any"].map((id) => restarted.admits(id))).toEqual([
    true,
    false,
    false,
  ]);
});
