/** PagerDuty's Events API v2, and the part of its REST API that lists incidents and their alerts. */

export const API_KEY = "read-only-key";
const PAGE_MAX = 100;

export class PagerDuty {
  readonly incidents = [];
  /** The `event_action` of each event. */
  readonly events = [];
  /** The paths of the REST requests. */
  readonly requests = [];
  /** If set, the REST API responds with this status. */
  failsWith: number | undefined;
  /** Incidents then lack `incident_key`, as those of grouped alerts do. */
  hasKeys = true;
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The newest incident. */
  get last() {
    return this.incidents.at(-1);
  }

  open(key) {
    const incident = {
      id: `Q${this.incidents.length}`,
      keys: [key],
      status: "triggered",
      acks: [],
    };
    this.incidents.push(incident);
    return incident;
  }

  acknowledge(incident, summary = "Earline Greenholt", type = "user_reference") {
    const at = new Date(this.#nowMs()).toISOString().replace(/\.\d+/, "");
    incident.status = "acknowledged";
    incident.acks.push({ at, acknowledger: { id: "PXPGF42", type, summary } });
  }

  timeOut(incident) {
    Object.assign(incident, { status: "triggered", acks: [] });
  }

  resolve(incident) {
    Object.assign(incident, { status: "resolved", acks: [] });
  }

  merge(source, target) {
    target.keys.push(...source.keys.splice(0));
    this.resolve(source);
  }

  respond({ hostname, pathname, searchParams }: URL, { body, headers }): Response | undefined {
    if (hostname === "events.pagerduty.com") return this.#enqueue(JSON.parse(Buffer.from(body)));
    if (hostname !== "api.pagerduty.com") return undefined;
    this.requests.push(pathname);
    const isAuthorized = new Headers(headers).get("authorization") === `Token token=${API_KEY}`;
    const status = isAuthorized ? this.failsWith : 401;
    if (status !== undefined) {
      const limit = status === 429 ? { "ratelimit-reset": "40" } : {};
      return Response.json({ error: { message: "Refused" } }, { status, headers: limit });
    }
    const [, id, alerts] = /^\/incidents(?:\/(\w+)(\/alerts)?)?$/.exec(pathname);
    const incident = this.incidents.find((one) => one.id === id);
    if (alerts) {
      const items = incident.keys.map((key) => ({ id: key, alert_key: key, status: "triggered" }));
      return pageOf("alerts", items, searchParams);
    }
    if (id) return Response.json({ incident: this.#json(incident) });
    const statuses = searchParams.getAll("statuses[]");
    const listed = this.incidents.filter((one) => statuses.includes(one.status));
    return pageOf(
      "incidents",
      listed.map((one) => this.#json(one)),
      searchParams,
    );
  }

  #json({ acks, id, keys, status }) {
    const incident_key = this.hasKeys ? keys[0] : null;
    return { id, status, incident_key, alert_counts: { all: keys.length }, acknowledgements: acks };
  }

  #enqueue({ dedup_key: key, event_action: action }) {
    this.events.push(action);
    const incident = this.incidents.find(
      ({ keys, status }) => status !== "resolved" && keys.includes(key),
    );
    if (incident === undefined && action === "trigger") this.open(key);
    if (incident && action === "acknowledge")
      this.acknowledge(incident, "Shop", "service_reference");
    if (incident && action === "resolve") this.resolve(incident);
    return Response.json({ status: "success", dedup_key: key }, { status: 202 });
  }
}

function pageOf(name, items, parameters) {
  const limit = Math.min(PAGE_MAX, Number(parameters.get("limit") ?? 25));
  const offset = Number(parameters.get("offset") ?? 0);
  const more = offset + limit < items.length;
  return Response.json({ [name]: items.slice(offset, offset + limit), limit, offset, more });
}
