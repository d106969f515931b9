/** Which route is named as the one that an alert has missed. */

import { expect, test } from "bun:test";
import { configOf } from "#alertmanager/config/config.ts";
import { missedRoute } from "#routes/missed-route.ts";

const config = configOf({
  file: "alertmanager.yml",
  templates: [],
  text: `route:
  receiver: chat
  routes:
    - {matchers: [alertname = Backup], receiver: dba}
    - {matchers: [alertname = Disk, team = ops], receiver: ops}
receivers:
  - {name: chat}
  - {name: dba, rota_configs: [{rota: dba}]}
  - {name: ops, rota_configs: [{rota: ops}]}`,
});

test.each([
  ["Disk", "ops"],
  ["Backups", "dba"],
  ["Memory", undefined],
])("the alert %s has missed the receiver %p", (alertname, receiver) => {
  expect(missedRoute(config, { alertname })?.receiver).toBe(receiver);
});
