/** Generates the table of health alerts from the declarations of their checks. */

import { HEALTH_CHECKS } from "#health/checks/registry.ts";
import { code, table } from "./markdown.ts";

export function healthAlertTable(): string {
  const all = Object.values(HEALTH_CHECKS).flatMap(({ alerts, delay, sentWith }) =>
    alerts.map(({ id, fires }) => ({
      id: code(id),
      fires: delay === "none" ? `${fires} The alert fires at once.` : fires,
      keys: sentWith === "always" ? "" : sentWith.map(code).join(" or "),
    })),
  );
  const rows = [...Map.groupBy(all, ({ id, keys }) => `${id.slice(0, -1)} ${keys}`)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, same]) =>
      same.slice(0, 1).map(({ id, keys }) => [id, same.map(({ fires }) => fires).join(" "), keys]),
    );
  return table(["Alert ID", "Fires when", "Sent with"], rows);
}
