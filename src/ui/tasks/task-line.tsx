/** A row of the task list, with the task's status, members and counters. */

import { many } from "../components/format.ts";
import { Sign } from "../components/level-icon.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import type { Everywhere } from "./runs.ts";
import { stateEverywhere, type Task } from "./task.ts";

export function TaskLine({ task, all }: { task: Task; all: Everywhere }) {
  const { sign, word } = stateEverywhere(task, all);
  const sources = (task.dbrps ?? []).map(({ db, rp }) => `${db}.${rp}`).join(", ");
  const problem = task.error || all.failed[0]?.error || "";
  return (
    <li>
      <span class={`state-word ${sign}`}>
        <Sign name={sign} />
        {word}
      </span>
      <div>
        <a class="plain" href={linkTo("task", { id: task.id })}>
          <Name>{task.id}</Name>
        </a>
        {problem === "" ? (
          <small>
            {task.type} task on <Name>{sources}</Name>
          </small>
        ) : (
          <small class="refused">{visible(problem)}</small>
        )}
        <Where all={all} />
      </div>
      <span class="counts">
        {all.on.length > 0 && many(all.points, "point")}
        {all.alerts > 0 && `, ${many(all.alerts, "alert")}`}
        {all.errors > 0 && <small class="refused">{many(all.errors, "error")}</small>}
      </span>
    </li>
  );
}

/**
 * Names the members only if there are several, if one did not respond, or if there is no failover.
 */
export function Where({ all: { on, onlyOn, silent } }: { all: Everywhere }) {
  const unknown = silent.length === 0 ? "" : `no response from ${silent.join(", ")}`;
  if (onlyOn !== undefined)
    return <small class="refused">Runs only on {onlyOn}, without failover</small>;
  if (on.length < 2 && unknown === "") return null;
  return (
    <small>
      {[on.length > 0 && `Runs on ${on.join(", ")}`, unknown].filter(Boolean).join("; ")}
    </small>
  );
}
