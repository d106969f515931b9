/** `/alerts/webhook` and `/check-ins`: alerts from other tools and from periodic jobs. */

import { SharedRecordError } from "#lib/shared-records.ts";
import { formatTime } from "#lib/time.ts";
import { timeAllowedMs } from "#posted-alerts/check-in-schedule.ts";
import { scheduleOf, stateOfJob } from "#posted-alerts/check-ins.ts";
import { labelsOf, readCheckIn } from "../alertmanager/check-in-request.ts";
import { admitSender, submitAlerts } from "../alertmanager/submit.ts";
import { webhookAlerts } from "../alertmanager/webhook-alerts.ts";
import { badRequest, unknown } from "../errors.ts";
import { bodyOf } from "../middleware/validate.ts";
import { jsonResponse } from "../response.ts";
import { routesUsing } from "../route.ts";
import type { Services } from "../services.ts";

const route = routesUsing<Services<"prometheus">>();

export const alertSources = [
  route(
    "POST /alerts/webhook",
    ({ body, query }, services) => {
      const added = labelsOf(query.label);
      const alerts = webhookAlerts(body, query.tag).map((one) => ({
        ...one,
        labels: { ...one.labels, ...added },
      }));
      return submitAlerts(alerts, services);
    },
    { ...bodyOf("alert"), before: admitSender },
  ),
  route(
    "POST /check-ins/:job",
    async (call, { checkIns, clock }) => {
      // A line break separates the job from the instance in the key of a check-in.
      if (call.params.job.includes("\n")) throw badRequest("a job's name cannot have a line break");
      const given = await readCheckIn(call, clock.now().ms);
      const { exit: exitCode = 0, instance, label, warning } = given;
      const name = { job: call.params.job, ...(instance && { instance }) };
      const declared = checkIns.declarationOf(name);
      const timing = declared ?? given;
      const labels = { ...labelsOf(label), ...declared?.labels };
      const run = { ...name, labels, ...scheduleOf(timing), exitCode, warning };
      try {
        call.warn(await checkIns.record(run, timeAllowedMs(timing, clock.now().ms)));
      } catch (error) {
        throw error instanceof SharedRecordError ? badRequest(error.message) : error;
      }
    },
    { before: admitSender },
  ),
  route("GET /check-ins/:job", () => {
    const error =
      "a check-in is a POST request, as with curl -X POST; GET /kapacitor/v1/check-ins lists the jobs";
    const response = jsonResponse({ error, message: error }, 405);
    response.headers.set("Allow", "POST, DELETE");
    return response;
  }),

  route("GET /check-ins", (_, { checkIns, clock }) => ({
    jobs: checkIns.list().map((one) => ({
      job: one.job,
      instance: one.instance,
      warning: one.warning || undefined,
      labels: one.labels,
      exit: one.exitCode,
      last: formatTime(one.atMs, 0),
      due: formatTime(one.dueMs, 0),
      state: stateOfJob(one, clock.now().ms),
      every: one.every,
      schedule: one.schedule,
      zone: one.zone,
      awaited: one.isAwaited,
    })),
    ...(checkIns.declarations().length > 0 && { declared: [...checkIns.declarations()] }),
  })),
  route("DELETE /check-ins/:job", async ({ params: { job }, query }, { checkIns }) => {
    if (!(await checkIns.delete(job, query.instance)))
      throw unknown(`unknown job: ${JSON.stringify(job)}`);
  }),
];
