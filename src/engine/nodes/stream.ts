/**
 * The source of a stream task, which emits all points that are routed to the task. Its children are
 * `from` nodes.
 */

import { defineNode } from "../node.ts";

export const stream = defineNode({
  method: "stream",
  goType: "*pipeline.StreamNode",
  forTeams: true,
  wants: "stream",
  provides: "stream",
  onlyChildren: ["from", "stats", "deadman"],
  doc: "The points written to the task's databases and retention policies.",
  options: () => undefined,
  needs: (_options, below) => below,
  start: (_options, context) => context.out,
});
