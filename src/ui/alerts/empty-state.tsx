/** The page while all is well, or while no task watches yet: one large word, then proof or what to do. */

import { many, span } from "../components/format.ts";
import { Command, Mark, Sign } from "../components/level-icon.tsx";
import { brief } from "../components/name.tsx";
import type { Alerts, Watch } from "./load-alerts.ts";

const FIRST = `echo "stream|from().groupBy('host')|deadman(0.0, 5m).topic('hosts')" > hosts.tick
kapacitor define hosts -tick hosts.tick -dbrp telegraf.autogen
kapacitor enable hosts`;

export function FirstUse() {
  return (
    <section class="now well">
      <h1>Nothing is watched yet</h1>
      <p class="lead">
        This rule notifies you when a host stops sending data. Run it where kapacitor runs:
      </p>
      <Command text={FIRST} />
      <p class="aside">
        Its alerts appear here by themselves. More of them are in the{" "}
        <a class="link" href="docs/README.md">
          manual
        </a>
        .
      </p>
    </section>
  );
}

/** Quiet because all is well, not because nothing works: that is what must be proved here. */
export function Quiet({ alerts, now }: { alerts: Alerts; now: number }) {
  const { own, recovered, health, isHealthKnown, tasks, silenced, members } = alerts;
  const [latest] = recovered;
  const last =
    latest === undefined
      ? "No alert in the last 24 hours."
      : `No alert for ${span(now - latest.endedMs)}.`;
  const quiet = silenced.length > 0 ? ` ${many(silenced.length, "alert")} silenced.` : "";
  if (tasks === undefined || !isHealthKnown) {
    return (
      <section class="now well">
        <h1 class="tally">No alerts</h1>
        <p class="lead">{last + quiet}</p>
        <p class="none">Asking whether data comes, rules run and receivers answer…</p>
      </section>
    );
  }
  const { enabled, stopped, points } = tasks;
  const bad = health.filter((one) => one.health === "failing" || one.health === "broken");
  const gone = members.filter(({ status }) => status !== "alive");
  const isWell =
    own.length === 0 && gone.length === 0 && stopped.length === 0 && bad.length === 0 && points > 0;
  return (
    <section class="now well">
      <h1 class="tally">
        {isWell && <Mark level="OK" isNamed />}
        {isWell ? "All is well" : "No alerts"}
      </h1>
      <p class="lead">{last + quiet}</p>
      <dl class="proofs">
        <Proof isGood={points > 0} name={points > 0 ? "Data comes" : "No data comes"}>
          {points > 0
            ? `${tasks.hasMore ? "more than " : ""}${many(points, "point")} since the tasks were started`
            : "No task has seen a point since it was started: does InfluxDB write to this server?"}
        </Proof>
        <Proof isGood={stopped.length === 0 && enabled > 0} name={rules(tasks)}>
          {enabled === 0
            ? "All tasks are disabled: nobody would be notified. kapacitor enable TASK starts one."
            : stopped.length === 0
              ? `${enabled.toLocaleString("en")} of ${many(tasks.tasks, "task")}`
              : stopped
                  .map(({ id, error }) => `${id}: ${brief(error || "is not running")}`)
                  .join("; ")}
        </Proof>
        <Proof
          isGood={bad.length === 0 && health.length > 0}
          name={receivers(health.length, bad.length)}
        >
          {health.length === 0
            ? "Alerts are only shown here. A handler notifies people: see Handlers"
            : bad.length === 0
              ? `${many(health.length, "handler")}, none has a failure`
              : bad.map(({ handler, reason }) => `${handler}: ${brief(reason)}`).join("; ")}
        </Proof>
        {gone.length > 0 && (
          <Proof isGood={false} name={`${many(gone.length, "member")} gone`}>
            {`${gone.map((member) => member["api-address"]).join(", ")}: see Cluster for what to do`}
          </Proof>
        )}
      </dl>
    </section>
  );
}

function rules({ enabled, failed, stopped }: Watch): string {
  if (enabled === 0) return "No rule runs";
  const not = Math.max(failed, stopped.length);
  return not === 0 ? "Rules run" : `${many(not, "rule")} not running`;
}

function receivers(all: number, bad: number): string {
  if (all === 0) return "Nobody would be notified";
  return bad === 0 ? "Receivers answer" : `${many(bad, "receiver")} cannot be reached`;
}

function Proof({ isGood, name, children }: { isGood: boolean; name: string; children: string }) {
  return (
    <div>
      <dt class={isGood ? "" : "refused"}>
        <Sign name={isGood ? "told" : "refused"} />
        {name}
      </dt>
      <dd>{children}</dd>
    </div>
  );
}
