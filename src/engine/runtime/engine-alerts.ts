/** The alert port that the tasks get. It ties each event to the write that caused it. */

import type { AlertPort, TopicPort } from "../ports.ts";
import type { TaskMaster } from "./task-master.ts";
import type { WriteQueue } from "./write-queue.ts";

/** The parts are read lazily, because they are created with this port. */
interface EngineParts {
  master(): TaskMaster;
  writes(): WriteQueue;
}

export function engineAlerts(alerts: TopicPort, engine: EngineParts, isReplay: boolean): AlertPort {
  return {
    publish: (event, scope, behind) => {
      const task = engine.master().get(event.taskName);
      const isDivided = task?.pipeline.kafka !== undefined;
      const { kafka } = engine.master();
      const raised = isDivided ? { ...event, isDivided, part: kafka.part || undefined } : event;
      if (kafka.isRepeated) {
        // After a checkpoint, a local topic that lacks the event must get it with the next point.
        alerts.repeated(raised, kafka.get(kafka.part)?.hasCheckpoint ? "cluster" : scope);
        return;
      }
      engine.writes().events++;
      alerts.publish(raised, isReplay ? "local" : scope, behind);
    },
    hold: (propose) => {
      const isHeld = engine.master().hold(propose);
      if (isHeld) engine.writes().held++;
      return isHeld;
    },
    isHolding: (event) => engine.master().observer?.isHolding(event) === true,
    setBackFrom: (task, series) => engine.master().observer?.setBackFrom(task, series),
    repeated: (event, scope) => alerts.repeated(event, scope),
    revise: (topic, revision) => {
      if (!isReplay) alerts.revise(topic, revision);
    },
    isBlank: (topic) => alerts.isBlank(topic),
    takesSilentRecoveries: (topic) => alerts.takesSilentRecoveries(topic),
    statesOf: (topic, minLevel) => alerts.statesOf(topic, minLevel),
    lastState: (topic, id) => alerts.lastState(topic, id),
    isStateLost: (topic, id) => alerts.isStateLost(topic, id),
    deletedState: (topic, id) => alerts.deletedState(topic, id),
    openInline: (...opened) => alerts.openInline(...opened),
    inhibited: (event) => alerts.inhibited(event),
    suppressed: (event, source) => {
      if (!isReplay) alerts.suppressed(event, source);
    },
    globals: (handlers) => alerts.globals(handlers),
    remember: (topic, state) => alerts.remember(topic, state),
    removeInline: (topic, remaining) => alerts.removeInline(topic, remaining),
    takeInline: (topic) => alerts.takeInline(topic),
    closeInline: (topic) => alerts.closeInline(topic),
    taskStopped: (task) => alerts.taskStopped(task),
    partitionLost: (part) => alerts.partitionLost(part),
    settled: () => {
      const [held, published] = [engine.master().observer?.settled(), alerts.settled()];
      return held === undefined ? published : Promise.all([held, published]).then(() => {});
    },
  };
}
