/** Loads the data of the first page. */

import { useMemo } from "preact/hooks";
import type { Cluster, EventList, Health, Member, Silence } from "../api/answers.ts";
import { get } from "../api/api.ts";
import { type Polled, usePolled } from "../api/polled.ts";
import { ASKED_MAX, everywhere, loadRuns } from "../tasks/runs.ts";
import { TASK_QUERY, type Task, type TaskCounts } from "../tasks/task.ts";
import { type Alert, alertOf, OWN_TOPIC } from "./alert.ts";

export interface Alerts {
  /** About alerting itself, open; they are in no other list. */
  readonly own: readonly Alert[];
  /** All handlers for these lead to one receiver. */
  readonly hasOneReceiver: boolean;
  /** The worst and newest first; silenced and recovered ones are apart. */
  readonly open: readonly Alert[];
  readonly silenced: readonly Alert[];
  readonly recovered: readonly Alert[];
  /** All that are not listed, because there are too many. */
  readonly unlisted: number;
  readonly health: readonly Health[];
  /** False: it has not come yet. */
  readonly isHealthKnown: boolean;
  /** In force; asked for only where one covers something. */
  readonly silences: ReadonlyMap<string, Silence>;
  /** Asked for only where all is quiet, to prove that it is. */
  readonly tasks: Watch | undefined;
  /** The same. */
  readonly members: readonly Member[];
}

/** Facts about all tasks, out of a look at some. */
export interface Watch extends TaskCounts {
  /** Some that are enabled and do not run as they should. */
  readonly stopped: readonly Task[];
  /** Points of the tasks that were looked at. */
  readonly points: number;
  /** There are others. */
  readonly hasMore: boolean;
}

/** Tasks that are looked at, and failed ones that are named. */
const LOOKED_AT = ASKED_MAX;
const NAMED = 20;

type Parts = Pick<Alerts, "own" | "open" | "silenced" | "recovered">;

/** The parts of the last list; when it has not changed, neither have they. */
let last: { readonly list: EventList; readonly parts: Parts } | undefined;

function partsOf(list: EventList): Parts {
  if (last?.list === list) return last.parts;
  const all = list.events.map(alertOf);
  const open = all.filter(({ level, silence }) => level !== "OK" && silence === "");
  const parts = {
    own: open.filter(({ topic }) => topic === OWN_TOPIC),
    open: open.filter(({ topic }) => topic !== OWN_TOPIC),
    silenced: all.filter(({ level, silence }) => level !== "OK" && silence !== ""),
    recovered: all.filter(({ level }) => level === "OK").sort((a, b) => b.endedMs - a.endedMs),
  };
  last = { list, parts };
  return parts;
}

const EVERY_MS = 2000;

interface Handlers {
  readonly handlers: readonly Health[];
  readonly "own-receivers": number;
}

/** Asked for only where it is shown. */
type Around = Pick<Alerts, "silences" | "tasks" | "members">;

const NOTHING: Around = { silences: new Map(), tasks: undefined, members: [] };

/** The list is there as soon as it has come; what stands around it follows. */
export function useAlerts(): Polled<Alerts> {
  const polled = usePolled("alerts", listOf, EVERY_MS);
  const health = usePolled("health", (signal) => get<Handlers>("/alerts/health", signal), EVERY_MS);
  const list = polled.data;
  const parts = list && partsOf(list);
  const [isQuiet, isSilenced] = [parts?.open.length === 0, (parts?.silenced.length ?? 0) > 0];
  const around = usePolled(
    `around alerts ${isQuiet} ${isSilenced}`,
    (signal) => loadAround(isQuiet, isSilenced, signal),
    EVERY_MS,
  );
  const data = useMemo((): Alerts | undefined => {
    if (list === undefined) return undefined;
    const { handlers = [], "own-receivers": receivers } = health.data ?? {};
    return {
      ...partsOf(list),
      ...(around.data ?? NOTHING),
      unlisted: list.total - list.events.length,
      health: handlers,
      hasOneReceiver: receivers === 1,
      isHealthKnown: receivers !== undefined,
    };
  }, [list, health.data, around.data]);
  const again = (): void => {
    for (const one of [polled, health, around]) one.again();
  };
  return { ...polled, data, refusal: polled.refusal ?? health.refusal, again };
}

const listOf = (signal: AbortSignal): Promise<EventList> =>
  get("/alerts/events?min-level=INFO&recovered=1d", signal);

async function loadAround(
  isQuiet: boolean,
  isSilenced: boolean,
  signal: AbortSignal,
): Promise<Around> {
  const [silences, tasks, members] = await Promise.all([
    isSilenced ? activeSilences(signal) : [],
    isQuiet ? tasksOf(signal) : undefined,
    isQuiet ? get<Cluster>("/cluster", signal).then((cluster) => cluster.members) : [],
  ]);
  return { silences: new Map(silences.map((one) => [one.id, one])), tasks, members };
}

async function activeSilences(signal: AbortSignal): Promise<readonly Silence[]> {
  const path = "/alerts/silences?status=active";
  return (await get<{ readonly silences: readonly Silence[] }>(path, signal)).silences;
}

async function tasksOf(signal: AbortSignal): Promise<Watch> {
  type Tasks = { readonly tasks: readonly Task[] };
  const [{ tasks, counts }, failed] = await Promise.all([
    get<Tasks & { readonly counts: TaskCounts }>(
      `/tasks?limit=${LOOKED_AT}&counts=true${TASK_QUERY}`,
      signal,
    ),
    get<Tasks>(`/tasks?failed=true&limit=${NAMED}${TASK_QUERY}`, signal),
  ]);
  const enabled = tasks.filter(({ status }) => status === "enabled");
  const ids = enabled.map(({ id }) => id);
  const members = ids.length === 0 ? [] : await loadRuns(ids, signal);
  return {
    ...counts,
    stopped: [
      ...failed.tasks.filter(({ status }) => status === "enabled"),
      ...enabled.filter(({ executing, error }) => !executing && error === "").slice(0, NAMED),
    ],
    points: ids.reduce((sum, id) => sum + everywhere(id, members).points, 0),
    hasMore: tasks.length < counts.tasks,
  };
}
