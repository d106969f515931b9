import { expect, test } from "bun:test";
import { createApp } from "../support/checked-app.ts";
import { fakeServices } from "../support/fake-services.ts";

test("each kind describes its options", async () => {
  const app = createApp(fakeServices());
  const answer = await app.handle(new Request("http://localhost/kapacitor/v1/alerts/kinds"));
  const { kinds } = await answer.json();
  expect(kinds).toContainEqual({
    name: "exec",
    doc: expect.any(String),
    options: expect.arrayContaining([
      { name: "prog", takes: "text", doc: expect.any(String) },
      { name: "args", takes: "list of texts", doc: expect.any(String) },
    ]),
  });
  const options = kinds.flatMap((kind: { options: { takes: string }[] }) => kind.options);
  expect(options.filter(({ takes }: { takes: string }) => takes === "")).toEqual([]);
});
