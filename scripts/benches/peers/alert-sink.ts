/** A webhook that keeps the distinct alerts of one program, so that two programs can be compared. */

const DIFFERENCES_SHOWN = 3;

/** Describes each alert of a request's JSON body. */
export type AlertReader = (body: never) => readonly string[];

interface GroupBody {
  readonly alerts: readonly {
    readonly status: string;
    readonly labels: Readonly<Record<string, string>>;
  }[];
}

export const readGroup = ({ alerts }: GroupBody): readonly string[] =>
  alerts.map(({ status, labels }) => `${labels["alertname"]} ${labels["instance"]} ${status}`);

/** Reads the body of TICKscript's `.post()`. */
export const readEvent = (event: Readonly<Record<string, string>>): readonly string[] => [
  `${event["id"]} ${event["time"]} ${event["level"]}`,
];

export class AlertSink implements AsyncDisposable {
  readonly alerts = new Set<string>();
  readonly #server: Bun.Server<undefined>;

  constructor(read: AlertReader) {
    this.#server = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: async (request) => {
        const { pathname } = new URL(request.url);
        const body = (await request.json()) as never;
        // The path tells rules apart whose alerts have equal IDs.
        const rule = /^\/\d+$/.test(pathname) ? `${pathname} ` : "";
        for (const alert of read(body)) this.alerts.add(rule + alert);
        return new Response();
      },
    });
  }

  get url(): string {
    return this.#server.url.origin;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.stop(true);
  }
}

/** Returns the number of alerts. Throws if there are none, or if the two sets differ. */
export function countSameAlerts(ours: ReadonlySet<string>, theirs: ReadonlySet<string>): number {
  if (ours.size === 0) throw new Error("no alert was sent");
  if (ours.symmetricDifference(theirs).size === 0) return ours.size;
  const some = (alerts: ReadonlySet<string>): string =>
    `${alerts.size} ${JSON.stringify([...alerts].slice(0, DIFFERENCES_SHOWN))}`;
  throw new Error(
    `the alerts differ: missing ${some(theirs.difference(ours))}, extra ${some(ours.difference(theirs))}`,
  );
}
