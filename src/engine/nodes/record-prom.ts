/** Schedules the recording rules of one group. `sources/recording/` evaluates and writes them. */

import { MILLISECOND } from "#lib/duration.ts";
import { makeSchedule, type ScheduleSpec } from "../batches/batch-schedule.ts";
import { QUERY_TRAITS } from "../batches/query-traits.ts";
import { Calls } from "../calls.ts";
import { defineNode, QUIET } from "../node.ts";
import { alignedAt, groupShiftMs } from "../prometheus/group-times.ts";
import { headerError, tenantErrorForTeam } from "../prometheus/query-source.ts";
import {
  metricNameError,
  type RecordingGroup,
  recordingGroupOf,
  recordingRow,
} from "../prometheus/recording-group.ts";
import { evaluationRow } from "../prometheus/rule-report.ts";
import { method, value } from "../properties.ts";
import { TerminalNode } from "../receiver.ts";

interface Options {
  readonly group: RecordingGroup;
  readonly schedule: ScheduleSpec;
}

export const recordProm = defineNode<Options>({
  method: "recordProm",
  goType: "*pipeline.RecordPromNode",
  forTeams: (definition, team, grants) => {
    const group = recordingGroupOf(definition);
    const errors = group.rules.map(({ text }) =>
      grants.promError({ cluster: group.cluster, text, records: true }, team),
    );
    return tenantErrorForTeam(group) ?? errors.find(Boolean);
  },
  wants: "batch",
  provides: "none",
  traits: { ...QUERY_TRAITS, makesGroups: false },
  onlyParents: ["batch"],
  doc: "Runs the recording rules of a Prometheus rule group in order, and writes their series to `remote-write-url`.",
  properties: [
    method("record", ["string", "string"], "Adds a rule, with its metric name and its query."),
    method("label", ["string", "string"], "Sets a label on the series of the preceding rule."),
    value("every", "duration", "Time between evaluations. Required."),
    value("alignAt", "duration", "Evaluates the rules this long after each multiple of `every`."),
    value("offset", "duration", "Shifts the evaluation time into the past by this duration."),
    value("limit", "int", "Maximum number of series of each rule. A larger result is an error."),
    value("cluster", "string", "Name of the [[prometheus]] entry to use."),
    method("param", ["string", "string"], "Adds a parameter to each query."),
    method(
      "header",
      ["string", "string"],
      "Sets an HTTP header of each query. Tasks that belong to a team cannot use this property.",
    ),
    method("group", ["string", "string"], "Rule group and file name to report in /api/v1/rules."),
    QUIET,
  ],

  options(definition) {
    const group = recordingGroupOf(definition);
    const { every, offset, rules } = group;
    if (every <= 0 || Number(every) % MILLISECOND !== 0)
      throw new Error("recordProm needs 'every', in whole milliseconds");
    if (rules.length === 0) throw new Error("recordProm needs at least one 'record'");
    const error = [
      ...rules.map(({ name }) => metricNameError(name)),
      ...(group.headers ?? []).map(([name, content]) => headerError(name, content)),
    ].find(Boolean);
    if (error !== undefined) throw new Error(error);
    const shiftMs = groupShiftMs([group.group, group.file], every);
    const at = new Calls(definition.calls).duration("alignAt");
    return { group, schedule: alignedAt({ every, cron: "", align: true, shiftMs }, at, offset) };
  },

  start({ group, schedule }, context) {
    const { clock, recorder } = context.services;
    const { name: node } = context.definition;
    context.onStart(() => {
      // Replays and backtests have no recorder, so they write nothing.
      if (recorder === undefined) return;
      const running = recorder.open(
        { ...group, node },
        { ...context.task, setFailure: (error) => context.setFailure(error) },
      );
      context.onStop(() => running.close());
      context.counts(running.counts);
      context.ruleRows(() =>
        running.evaluations().map((last, i) => evaluationRow(recordingRow(node, i), last)),
      );
      makeSchedule(schedule).start(
        { clock, after: (ms, run) => context.after(ms, run) },
        ({ ms }) => running.tick(ms),
      );
    });
    return new TerminalNode();
  },
});
