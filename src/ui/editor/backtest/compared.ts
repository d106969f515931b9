/** Loads the context of a backtest result: marks, the saved version's count, and the handlers. */

import { useEffect, useState } from "preact/hooks";
import type { Health } from "../../api/answers.ts";
import { get } from "../../api/api.ts";
import type { Report } from "../answers.ts";
import type { SavedTask } from "../editing.ts";
import { pagesSent } from "./count.ts";
import { type Mark, marksBetween } from "./mark-coverage.ts";
import { askFor, type PastChoice, type Tried } from "./use-backtest.ts";

export function useMarks(start = "", stop = ""): readonly Mark[] {
  const [marks, setMarks] = useState<readonly Mark[]>([]);
  useEffect(() => {
    if (start === "") return;
    marksBetween(start, stop).then(setMarks, () => setMarks([]));
  }, [start, stop]);
  return marks;
}

interface Compared {
  readonly saved: SavedTask | undefined;
  readonly choice: PastChoice | undefined;
  readonly tried: Tried;
  readonly node: string;
  readonly hasChanged: boolean;
}

/**
 * Returns the number of notifications that the saved script would have sent. Reuses the first
 * backtest if it ran on the saved script.
 */
export function useSavedCount({
  saved,
  choice,
  tried,
  node,
  hasChanged,
}: Compared): number | undefined {
  const [report, setReport] = useState<Report>();
  const { trial } = tried;
  useEffect(() => setReport(undefined), [saved?.script, choice]);
  useEffect(() => {
    const isSaved = trial?.script === saved?.script && trial?.choice === choice;
    if (isSaved && !tried.isQuick && tried.report !== undefined) setReport(tried.report);
  }, [tried.report, tried.isQuick]);
  useEffect(() => {
    const isKnown = !hasChanged || report !== undefined || tried.isQuick;
    if (saved === undefined || choice === undefined || isKnown) {
      return undefined;
    }
    const gone = new AbortController();
    const { script, vars, dbrps, id } = saved;
    askFor({ script, id, vars, dbrps: dbrps ?? [], choice }, gone.signal).then(
      (found) => setReport(found),
      () => {},
    );
    return () => gone.abort();
  }, [saved, choice, hasChanged, report, tried.isQuick]);
  const alert = report?.alerts.find((one) => one.node === node) ?? report?.alerts[0];
  return alert === undefined ? undefined : pagesSent(alert);
}

export function useHearers(topic: string): readonly string[] {
  const [handlers, setHandlers] = useState<readonly Health[]>([]);
  useEffect(() => {
    if (topic === "") return;
    get<{ readonly handlers: readonly Health[] }>("/alerts/health").then(
      (answer) => setHandlers(answer.handlers),
      () => {},
    );
  }, [topic]);
  return handlers.filter((one) => one.topic === topic).map(({ handler }) => handler);
}
