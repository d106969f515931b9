/** Page names and headings of earlier releases, so that bookmarks and `kapacitor help` keep working. */

/** Former path below `docs/` → current path. */
export const MOVED_PAGES: ReadonlyMap<string, string> = new Map([
  ["alerts-way-out.md", "delivery.md"],
  ["answering.md", "escalation.md"],
  ["browser.md", "web-ui.md"],
  ["coming-from-kapacitor.md", "migrate-from-kapacitor.md"],
  ["coming-from-prometheus.md", "migrate-from-prometheus.md"],
  ["figures.md", "performance.md"],
  ["messages.md", "message-templates.md"],
  ["operate.md", "operations.md"],
  ["sources.md", "data-sources.md"],
  ["start.md", "getting-started.md"],
  ["when-alerting-breaks.md", "self-monitoring.md"],
]);
