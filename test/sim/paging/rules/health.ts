/** Health alerts and check-ins, while a member is impaired and when it returns. */

/** `trouble-after`, and the time to notice a failure and to send its alert. */
const REPORTED_WITHIN = 130;

/** Only a member that is away is reported, and never a punctual job or a receiver that works. */
export function* reportNothingHealthy({ outage, reports = [] }) {
  for (const message of reports) {
    const isAboutOther = (id) => id.startsWith("member:") && !id.includes(outage?.address);
    for (const id of message.ids.filter(
      (one) =>
        one === "JobMissed" ||
        (one.startsWith("handler:") && outage?.kind !== "block") ||
        isAboutOther(one),
    ))
      yield { at: message.at, message, problem: `${id} was reported` };
  }
}

export function* reportAbsentMember({ outage, reports }) {
  const at = outage?.at + REPORTED_WITHIN;
  if (!["cut", "pause"].includes(outage?.kind) || at > Math.min(outage.until, outage.lostAt))
    return;
  if (!reports.some((one) => one.at <= at && one.ids.includes(`member:${outage.address}`)))
    yield { at, problem: `${outage.address} was not reported` };
}
