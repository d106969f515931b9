/** The sizing guide's last resort: local tasks on every member, and each host's points to two. */

import { expect, test } from "bun:test";
import { expected, point, TestCluster } from "#scripts/lab/cluster-lab.ts";

test("alerts from partitioned senders arrive once, also when one of a host's members is down", async () => {
  const alert = `redundancy = 3\ndelay-per-member = "20s"`;
  const cluster = await TestCluster.open({ members: 4, alert });
  try {
    const [a, b, c, d] = cluster.members;
    const keys: string[] = [];
    const raise = async (host, level, second, members) => {
      await cluster.write(point(host, level, second), members);
      keys.push(expected(host, level, second));
      expect((await cluster.arrivals(keys)).toSorted()).toEqual(keys.toSorted());
    };
    await raise("left", "CRITICAL", 0, [a, b]);
    await raise("right", "CRITICAL", 0, [c, d]);
    await b.process.kill("SIGKILL");
    await raise("left", "OK", 1, [a]);
    await raise("right", "WARNING", 1, [c, d]);
  } finally {
    await cluster.close();
  }
});
