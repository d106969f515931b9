/** The part of the rule form that decides who is notified, and with which text. */

import type { LevelThreshold } from "#rules/threshold/rule.ts";
import type { NotificationOptions } from "#rules/threshold/to-script.ts";
import { useKept } from "../components/use-kept.ts";
import { SelectField, TextField } from "../routes/fields.tsx";
import { parseLabels } from "../routes/labels.ts";
import { RULES_TOPIC, useRoutedTopics } from "../routes/use-routed-topics.ts";
import { TeamField } from "../teams/team-field.tsx";

export interface TeamChoice {
  readonly team: string;
  readonly setTeam: (team: string) => void;
}

const SEVERITIES = ["critical", "warning", "info"];
const INITIAL = { severity: "critical", labelText: "", summary: "", address: "" };

/** `defaultTopic` is proposed on a server that has handlers instead of routes. */
export function useNotificationFields({ team, setTeam }: TeamChoice, defaultTopic: string) {
  const { hasTaskTopics, isRouted, usesRoutes } = useRoutedTopics();
  const [typed, setTyped, forget] = useKept("rule form notification", INITIAL);
  const { address, labelText, severity, summary } = typed;
  const setter = (name: keyof typeof INITIAL) => (value: string) =>
    setTyped((before) => ({ ...before, [name]: value }));
  const isDirect = !usesRoutes && team === "";
  const pairs = parseLabels(labelText).map((item) => item.split(/=(.*)/s));
  const invalid = pairs.find(([name, value]) => !name || !value);
  const labels = Object.fromEntries(pairs.filter(([, value]) => value));
  const optionsFor = (task: string, topic: string): NotificationOptions => {
    const common = { labels, summary: summary.trim() };
    if (isDirect) return { ...common, tell: address.trim() || topic };
    if ((hasTaskTopics || team !== "") && isRouted(`task.${task}`)) return { ...common, tell: "" };
    if (team === "" && isRouted(task)) return { ...common, tell: task };
    // This topic is routed on every server, but only by the tags of its alerts.
    return { ...common, tell: RULES_TOPIC, labels: { alertname: task, severity, ...labels } };
  };
  const fields = (
    <div class="sentence">
      <TeamField team={team} onChange={setTeam} />
      <SelectField
        label="Severity"
        value={severity}
        options={SEVERITIES}
        onChange={setter("severity")}
      />
      <TextField
        label="Labels"
        isWide
        value={labelText}
        placeholder="service=shop env=prod"
        onChange={setter("labelText")}
      />
      <TextField
        label="Summary"
        isWide
        value={summary}
        placeholder="The disk is almost full"
        onChange={setter("summary")}
      />
      {isDirect && (
        <TextField
          label="Send alerts to (topic, URL or email)"
          isWide
          value={address}
          placeholder={defaultTopic}
          onChange={setter("address")}
        />
      )}
    </div>
  );
  return {
    fields,
    forget,
    optionsFor,
    level: severity.toUpperCase() as LevelThreshold["level"],
    errorText: invalid ? `Write the label "${invalid[0]}" as NAME=VALUE.` : "",
  };
}
