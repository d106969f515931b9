import { expect, test } from "bun:test";
import { worldOf } from "../support/worlds.ts";

test.each([
  ["ack", "reassign", "unack"],
  ["take", "hand", "give back"],
])(
  "the actions %s, %s and %s acknowledge, reassign and unacknowledge",
  async (ack, reassign, unack) => {
    const app = await worldOf("acks.txt");
    const url = "http://localhost/kapacitor/v1/alerts/acks";
    const acksAfter = async (action: string) => {
      const body = JSON.stringify({
        alerts: [{ topic: "t", event: "*" }],
        action,
        user: "eva",
        handler: "h1",
      });
      expect((await app.handle(new Request(url, { method: "POST", body }))).status).toBe(200);
      return (await (await app.handle(new Request(url))).json()).acks;
    };
    expect(await acksAfter(ack)).toMatchObject([{ user: "eva", asked: null }]);
    expect(await acksAfter(reassign)).toMatchObject([{ user: "eva", asked: { handler: "h1" } }]);
    expect(await acksAfter(unack)).toEqual([]);
  },
);
