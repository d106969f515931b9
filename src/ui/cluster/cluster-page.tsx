/** The Cluster page: the members and the results of the health checks. */

import { useCallback, useEffect, useState } from "preact/hooks";
import type { DoctorReport } from "#api/cluster.ts";
import { type ApiError, call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { pluralize } from "../components/format.ts";
import { Command, StatusIcon } from "../components/level-icon.tsx";
import { Loading } from "../components/loading.tsx";
import { escapeHidden } from "../components/name.tsx";
import { setTitle } from "../components/title.ts";
import { adviceText, problemText, reportedBy } from "./problem.ts";

const EVERY_MS = 3000;

export function ClusterPage() {
  const { data, loadError } = usePolled(
    "cluster-page",
    (signal) => call("GET /cluster", { signal }),
    EVERY_MS,
  );
  const [report, setReport] = useState<DoctorReport>();
  const [isRunning, setRunning] = useState(false);
  const [statusText, setStatusText] = useState("");
  const runChecks = useCallback(async (): Promise<void> => {
    setRunning(true);
    setStatusText("Running health checks. This takes a few seconds.");
    try {
      setReport(await call("GET /cluster/doctor"));
      setStatusText("");
    } catch (error) {
      setStatusText(`Could not run the health checks: ${(error as ApiError).message}.`);
    }
    setRunning(false);
  }, []);
  useEffect(() => {
    setTitle("Cluster");
    void runChecks();
  }, [runChecks]);
  if (data === undefined) return <Loading what="cluster members" loadError={loadError} />;
  const { members } = data;
  const versions = new Map(report?.members.map(({ id, version }) => [id, version]));
  const alive = members.filter(({ status }) => status === "alive").length;
  return (
    <section class="now">
      <div class="heading">
        <h1>Cluster</h1>
        <p class="aside">
          {alive === members.length
            ? pluralize(alive, "member")
            : `${alive} of ${members.length} members are up`}
        </p>
        <p class="go">
          <button type="button" class="act" disabled={isRunning} onClick={runChecks}>
            Run checks again
          </button>
        </p>
      </div>
      <div role="status">
        {statusText !== "" && <p class="aside">{escapeHidden(statusText)}</p>}
        {statusText === "" && report?.ok === true && (
          <p class="status-label">
            <StatusIcon name="success" /> No problems found in{" "}
            {pluralize(report.checks.length, "check")}.
          </p>
        )}
        {report?.open !== undefined && report.open.length > 0 && (
          <p class="aside">
            <strong>Open to the network without authentication:</strong> {report.open.join(", ")}
          </p>
        )}
        {report?.problems.map((one) => (
          <p class="error-message" key={`${one.from} ${one.to} ${one.check} ${one.problem}`}>
            <StatusIcon name="failure" />
            <span>
              <strong>{problemText(one)}</strong> {adviceText(one)}
              {reportedBy(one) !== "" && <span class="faint"> Reported by {reportedBy(one)}.</span>}
            </span>
          </p>
        ))}
        {report?.notes?.map((one) => (
          <p class="aside" key={one.problem}>
            <strong>{problemText(one)}</strong> {adviceText(one)}
          </p>
        ))}
      </div>
      <ol class="lines members-list">
        {members.map(({ id, status, ...member }) => (
          <li key={id}>
            <span class={`status-label ${status === "alive" ? "success" : "failure"}`}>
              <StatusIcon name={status === "alive" ? "success" : "failure"} />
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
