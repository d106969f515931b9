/** Generates the table of health alerts from the declarations of their checks. */

import { HEALTH_CHECKS } from "#health/checks/registry.ts";
import { code, table } from "./markdown.ts";

export function healthAlertTable(): string {
  const all = Object.values(HEALTH_CHECKS).flatMap(({ alerts, delay }) =>
    alerts.map(({ id, fires }) => ({
      id: code(id),
      fires: delay === "none" ? `${fires} The alert fires at once.` : fires,
    })),
  );
  const rows = [...Map.groupBy(all, ({ id }) => id.slice(0, -1))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, same]) =>
      same.slice(0, 1).map(({ id }) => [id, same.map(({ fires }) => fires).join(" ")]),
    );
  return table(["Alert ID", "Fires when"], rows);
}
