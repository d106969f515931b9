/** The Cluster page: the members and the results of the health checks. */

import { useCallback, useEffect, useState } from "preact/hooks";
import type { Cluster } from "../api/answers.ts";
import { get, type Refusal } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { many } from "../components/format.ts";
import { Command, Sign } from "../components/level-icon.tsx";
import { Asking } from "../components/loading.tsx";
import { visible } from "../components/name.tsx";
import { setTitle } from "../components/title.ts";
import { adviceText, noticedBy, type Problem, problemText } from "./problem.ts";

const EVERY_MS = 3000;

interface Report {
  readonly ok: boolean;
  readonly checks: readonly unknown[];
  readonly problems: readonly Problem[];
  readonly members: readonly { readonly id: string; readonly version: string }[];
}

export function ClusterPage() {
  const { data, refusal } = usePolled(
    "cluster-page",
    (signal) => get<Cluster>("/cluster", signal),
    EVERY_MS,
  );
  const [report, setReport] = useState<Report>();
  const [said, setSaid] = useState("");
  const examine = useCallback(async (): Promise<void> => {
    setSaid("Running health checks. This takes a few seconds.");
    try {
      setReport(await get<Report>("/cluster/doctor"));
      setSaid("");
    } catch (error) {
      setSaid(`Could not run the health checks: ${(error as Refusal).message}.`);
    }
  }, []);
  useEffect(() => {
    setTitle("Cluster");
    void examine();
  }, [examine]);
  if (data === undefined) return <Asking what="cluster members" refusal={refusal} />;
  const { members } = data;
  const versions = new Map(report?.members.map(({ id, version }) => [id, version]));
  const alive = members.filter(({ status }) => status === "alive").length;
  return (
    <section class="now">
      <div class="heading">
        <h1>Cluster</h1>
        <p class="aside">
          {alive === members.length
            ? many(alive, "member")
            : `${alive} of ${members.length} members are up`}
        </p>
        <p class="go">
          <button type="button" class="act" disabled={said.startsWith("Running")} onClick={examine}>
            Run checks again
          </button>
        </p>
      </div>
      <div role="status">
        {said !== "" && <p class="aside">{visible(said)}</p>}
        {said === "" && report?.ok === true && (
          <p class="state-word">
            <Sign name="told" /> No problems found in {many(report.checks.length, "check")}.
          </p>
        )}
        {report?.problems.map((one) => (
          <p class="fault" key={`${one.from} ${one.to} ${one.check} ${one.problem}`}>
            <Sign name="refused" />
            <span>
              <strong>{problemText(one)}</strong> {adviceText(one)}
              {noticedBy(one) !== "" && <span class="faint"> Reported by {noticedBy(one)}.</span>}
            </span>
          </p>
        ))}
      </div>
      <ol class="lines members-list">
        {members.map(({ id, status, ...member }) => (
          <li key={id}>
            <span class={`state-word ${status === "alive" ? "told" : "refused"}`}>
              <Sign name={status === "alive" ? "told" : "refused"} />
              {status}
            </span>
            <div>
              <b>{member["api-address"]}</b>
              {id === data["local-member-id"] && <span class="aside"> (this member)</span>}
              <small>{id}</small>
            </div>
            <span class="counts">
              {versions.get(id)}
              {member.zone !== undefined && <small>Zone {member.zone}</small>}
              <small>RPC {member["rpc-address"]}</small>
            </span>
          </li>
        ))}
      </ol>
      {members.length === 1 && (
        <>
          <p class="lead">
            If this member goes down, no notifications are sent. Add a second member for automatic
            failover:
          </p>
          <Command text={`kapacitorctl member add -url ${location.origin} OTHER-HOST:9091`} />
        </>
      )}
    </section>
  );
}
