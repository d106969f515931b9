/** The part of the rule form that decides who is notified, and with which text. */

import type { NotificationOptions } from "#rules/threshold/to-script.ts";
import { useKept } from "../components/use-kept.ts";
import { SelectField, TextField } from "../routes/fields.tsx";
import { RULES_TOPIC, useRoutedTopics } from "../routes/use-routed-topics.ts";
import { TeamField } from "../teams/team-field.tsx";
import { labelPairsOf, labelsOf, type NotificationValues } from "./form/filled-form.ts";
import type { OpenedForm } from "./form/opened-form.ts";

export interface TeamChoice {
  readonly team: string;
  readonly setTeam: (team: string) => void;
}

const SEVERITIES = ["critical", "warning", "info"];
const INITIAL: NotificationValues = {
  severity: "critical",
  labelText: "",
  summary: "",
  address: "",
};

/** `defaultTopic` is proposed on a server that has handlers instead of routes. */
export function useNotificationFields(
  { team, setTeam }: TeamChoice,
  defaultTopic: string,
  opened: OpenedForm | undefined,
) {
  const { hasTaskTopics, isRouted, usesRoutes } = useRoutedTopics();
  const [typed, setTyped, forget] = useKept(
    opened ? undefined : "rule form notification",
    opened?.form.notification ?? INITIAL,
  );
  const { address, labelText, severity, summary } = typed;
  const setter = (name: keyof NotificationValues) => (value: string) =>
    setTyped((before) => ({ ...before, [name]: value }));
  // An opened script keeps its receiver, and a rule of a rule file has none.
  const isDirect = opened ? opened.rule === undefined : !usesRoutes && team === "";
  const invalid = labelPairsOf(typed).find(([name, value]) => !name || !value);
  const labels = labelsOf(typed);
  const optionsFor = (task: string, topic: string): NotificationOptions => {
    const common = { labels, summary: summary.trim() };
    if (opened !== undefined) {
      // Routes match the label, so it follows the level.
      const isSeverity = labels["severity"] === opened.form.notification.severity;
      return {
        ...common,
        tell: address.trim(),
        ...(isSeverity && { labels: { ...labels, severity } }),
      };
    }
    if (isDirect) return { ...common, tell: address.trim() || topic };
    if ((hasTaskTopics || team !== "") && isRouted(`task.${task}`)) return { ...common, tell: "" };
    if (team === "" && isRouted(task)) return { ...common, tell: task };
    // This topic is routed on every server, but only by the tags of its alerts.
    return { ...common, tell: RULES_TOPIC, labels: { alertname: task, severity, ...labels } };
  };
  const fields = (
    <div class="sentence">
      {opened === undefined && <TeamField team={team} onChange={setTeam} />}
      <SelectField
        label="Severity"
        value={severity}
        options={[...new Set([...SEVERITIES, opened?.form.notification.severity ?? severity])].map(
          (one) => [one, one || "not set"],
        )}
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
        placeholder="Disk almost full on {{ $labels.host }}"
        onChange={setter("summary")}
      />
      {isDirect && (
        <TextField
          label="Send alerts to (topic, URL or email)"
          isWide
          value={address}
          placeholder={opened ? undefined : defaultTopic}
          onChange={setter("address")}
        />
      )}
    </div>
  );
  return {
    fields,
    forget,
    optionsFor,
    typed: isDirect ? typed : { ...typed, address: "" },
    errorText: invalid ? `Write the label "${invalid[0]}" as NAME=VALUE.` : "",
  };
}
