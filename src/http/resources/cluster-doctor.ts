/** `/cluster/doctor`: cluster diagnostics, used by `kapacitorctl doctor`. An extension. */

import { shownStatus } from "#cluster/shown-status.ts";
import type { DoctorReport } from "#health/doctor/report.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const clusterDoctor = defineResource({
  name: "cluster-doctor",
  doc: "Cluster diagnostics.",
  routes: [
    {
      method: "GET",
      path: "/cluster/doctor",
      summary:
        "Makes every member check every other member: DNS, gossip (UDP and TCP), RPC, API, clocks, versions, keys and cluster IDs. Each member also checks that no notification is overdue. Responds within about six seconds with all checks, and with each problem and its fix.",
      responses: {
        200:
          '{"id", "local-member-id", "ok", "members": [{"id", "api-address", "status", "answered", ' +
          '"version", "delivery": {"records", "overdue", "deferred", "retrying"}}], ' +
          '"checks": [{"from", "to", "check", "address", "ok", "ms", "fault", ' +
          '"detail"}], "clocks": [{"from", "to", "offset-ms", "error-ms"}], "problems": [{"from", ' +
          '"to", "check", "problem", "advice"}]}; ok is true if there are no problems. delivery is ' +
          "the audit of the member's notification log, or null if the member did not return one",
      },
      handler: examine,
    },
  ],
});

async function examine(_call: RouteRequest, services: HttpServices): Promise<Response> {
  return jsonResponse(reportJson(await services.doctor.examine()));
}

function reportJson({ clusterId, localId, members, checks, clocks, problems }: DoctorReport) {
  return {
    id: clusterId,
    "local-member-id": localId,
    ok: problems.length === 0,
    members: members.map(({ id, apiAddress, status, answered, version, delivery }) => ({
      id,
      "api-address": apiAddress,
      status: shownStatus(status),
      answered,
      version,
      delivery: delivery ?? null,
    })),
    checks: checks.map(({ from, to, check, address, ms, fault, detail }) => ({
      from,
      to,
      check,
      address,
      ok: fault === undefined,
      ms: rounded(ms),
      fault: fault ?? "",
      detail,
    })),
    clocks: clocks.map(({ from, to, offsetMs, errorMs }) => ({
      from,
      to,
      "offset-ms": rounded(offsetMs),
      "error-ms": rounded(errorMs),
    })),
    problems,
  };
}

/** To a tenth of a millisecond. */
function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
