/** Tells whether a running task works. `EngineHost` describes each result. */

import { SourceError } from "../io-ports.ts";
import type { IngressCount, TaskWork } from "../ports.ts";
import { arrivalsOf, diagnoseNoData } from "./no-data-diagnosis.ts";
import type { Task } from "./task.ts";

export function warningsOf({ pipeline }: Task): readonly string[] {
  return pipeline.nodes.flatMap(({ name, warning }) =>
    warning === undefined ? [] : `${name}: ${warning}`,
  );
}

export function noDataReasonOf(task: Task, ingress: () => readonly IngressCount[]): string {
  const { measurements, received, dbrps } = task;
  return received > 0
    ? ""
    : diagnoseNoData({ measurements, received, dbrps }, arrivalsOf(ingress()));
}

export function workOf(task: Task, nowMs: number): TaskWork {
  const { id, dbrps, measurements, received, startedMs, pipeline } = task;
  const errors = pipeline.nodes.reduce((sum, node) => sum + node.errors, 0);
  const hasQueried = pipeline.nodes.some(({ hasOutcome }) => hasOutcome);
  return { id, dbrps, measurements, received, hasQueried, errors, runsMs: nowMs - startedMs };
}

export function failureOf({ pipeline }: Task): string {
  for (const node of pipeline.nodes) {
    if (node.currentFailure !== undefined) return `${node.name}: ${node.currentFailure.message}`;
  }
  return "";
}

export function failedSourceOf({ pipeline }: Task): string | undefined {
  for (const { currentFailure } of pipeline.nodes) {
    if (currentFailure?.cause instanceof SourceError) return currentFailure.cause.source;
  }
  return undefined;
}
