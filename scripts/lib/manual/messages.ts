/** Renders the examples of the manual's page on message templates. */

import { encodeAlertData, handlerTemplateData } from "#alert/events/data.ts";
import type { AlertEvent } from "#alert/events/event.ts";
import { CRITICAL, OK } from "#alert/level.ts";
import { parseTextTemplate } from "#template/template.ts";
import { code, table } from "./markdown.ts";

const EVENT: AlertEvent = {
  kind: "raised",
  topic: "cpu",
  id: "web1",
  message: "web1: 95.3 % busy",
  details: "<b>web1</b>",
  time: { ms: Date.UTC(2026, 11, 21, 17, 0, 10), ns: 0 },
  duration: 90_000_000_000,
  level: CRITICAL,
  name: "cpu",
  taskName: "cpu_busy",
  category: "",
  group: "host=web1",
  tags: { dc: "eu", host: "web1" },
  fields: { busy: 95.3125, cores: 8 },
  recoverable: true,
  hops: 0,
  series: [
    {
      name: "cpu",
      tags: { dc: "eu", host: "web1" },
      columns: ["time", "busy", "cores"],
      values: [["2026-12-21T17:00:10Z", 95.3125, 8]],
    },
  ],
};

const DELIVERY = { event: EVENT, previousLevel: OK };

const TEMPLATES: readonly string[] = [
  "{{ .ID }} is {{ .Level }}",
  '{{ index .Tags "host" }}',
  '{{ index .Fields "busy" | printf "%.1f" }} %',
  '{{ if eq .Level "OK" }}Resolved{{ else }}Check {{ .ID }}{{ end }}',
  "{{ if gt .Duration.Minutes 1.0 }}for {{ .Duration }}{{ end }}",
  '{{ .Time.Format "15:04:05" }}',
  "{{ range $tag, $value := .Tags }}{{ $tag }}={{ $value }} {{ end }}",
  'https://wiki.example/{{ index .Tags "host" | urlquery }}',
];

/** Each template with its output. */
export function templateExamples(): string {
  const data = handlerTemplateData(DELIVERY);
  return table(
    ["Template", "Result"],
    TEMPLATES.map((source) => [code(source), code(parseTextTemplate(source).render(data).trim())]),
  );
}

/** The event used in the examples. */
export function eventExample(): string {
  return `\`\`\`json\n${JSON.stringify(JSON.parse(encodeAlertData(DELIVERY)), undefined, 2)}\n\`\`\``;
}
