/** The address in a notification opens its alert on every member, whoever sent it, and also when that member is dead. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { found, until } from "#test/support/until.ts";
import { point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";

const PUBLIC = "https://kapacitor.example";

const messages = new Map<string, string>();
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch(request) {
    const { id, message } = (await request.json()) as Readonly<Record<string, string>>;
    if (id !== undefined && message !== undefined) messages.set(id, message);
    return new Response("ok");
  },
});
afterAll(() => server.stop(true));

let cluster: TestCluster;
beforeAll(async () => {
  const launch = () => ["env", `KAPACITOR_HTTP_PUBLIC_URL=${PUBLIC}`];
  cluster = await TestCluster.open({ members: 3, launch });
  const options = { url: `http://127.0.0.1:${server.port}` };
  cluster.defineHandler(cluster.at(0), "t", "chat", { options });
});
afterAll(() => cluster.close());

const pathOf = (host: string): Promise<string> =>
  found(`a notification of ${host}`, () => {
    const [, path] = messages.get(host)?.split(PUBLIC) ?? [];
    return path?.startsWith("/ack/") ? path : undefined;
  });

test("all members accept it, and know at once who has the alert", async () => {
  const nowSecond =
    Math.floor(Date.now() / 1000) - Number(point("host1", "OK", 0).split(" ")[2]) / 1e9;
  await cluster.write(point("host1", "CRITICAL", nowSecond - 60), cluster.members);
  const path = await pathOf("host1");
  const pages = async (members = cluster.members): Promise<readonly string[]> =>
    Promise.all(
      members.map(async ({ process }) => {
        const page = await (await fetch(process.url + path)).text();
        return /<main[\s\S]*<\/main>/.exec(page)?.[0] ?? "";
      }),
    );
  const all = (text: string, members = cluster.members): Promise<void> =>
    until(`all say ${text}`, async () => {
      const seen = await pages(members);
      return seen.every((page) => page.includes(text)) || seen;
    });
  await all("Acknowledge");

  const body = new URLSearchParams({ do: "take", name: "Anna" });
  const taken = await fetch(cluster.at(1).process.url + path, { method: "POST", body });
  expect(await taken.text()).toContain("You acknowledged this");
  await all("Take over from Anna");

  const [first] = cluster.ranking();
  if (first === undefined) throw new Error("the topic has an owner");
  await first.process.kill("SIGKILL");
  const left = cluster.members.filter((member) => member !== first);
  await all("Take over from Anna", left);
  await cluster.write(point("host1", "OK", nowSecond), left);
  await all("No action is needed.", left);
});
