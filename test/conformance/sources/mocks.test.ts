/** The suite of sources, against mocks of the servers that speak HTTP. */

import { afterAll, beforeAll, describe, spyOn } from "bun:test";
import { MOCKED_DATABASES, respond } from "./databases.ts";
import { sourceSuite } from "./suite.ts";

let fetching: ReturnType<typeof spyOn>;
beforeAll(() => {
  fetching = spyOn(globalThis, "fetch").mockImplementation(respond);
});
afterAll(() => fetching.mockRestore());

for (const database of MOCKED_DATABASES) describe(database.name, () => sourceSuite(() => database));
