/** Combines the server's backtest with local re-evaluation while a threshold is dragged. */

import type { RefObject } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { TriedAlert } from "./answers.ts";
import { counted, type Outcome, pagesSent, sent } from "./backtest/count.ts";
import { numbersOf, varOf, withNumbers } from "./backtest/tried-rule.ts";
import {
  type PastChoice,
  type Steering,
  type Trial,
  type Tried,
  useTried,
} from "./backtest/use-backtest.ts";
import type { VettedText } from "./diagnostics.ts";
import type { ScriptText } from "./script/script-editor.tsx";
import type { Editing } from "./use-editing.ts";

export interface TrialNow {
  readonly tried: Tried & Steering;
  /** Undefined while the script is empty or invalid. */
  readonly trial: Trial | undefined;
  readonly choice: PastChoice | undefined;
  readonly setChoice: (choice: PastChoice) => void;
  readonly node: string;
  readonly setNode: (node: string) => void;
  /** The selected alert node, with its current thresholds. */
  readonly alert: TriedAlert | undefined;
  readonly outcome: Outcome | undefined;
  /** The server's exact number of notifications, if it is up to date. */
  readonly exact: number | undefined;
  readonly setNumbers: (numbers: ReadonlyMap<string, number>) => void;
  /** Writes a threshold to the script or to a task variable. */
  readonly write: (name: string, value: number) => void;
}

const NO_NUMBERS: ReadonlyMap<string, number> = new Map();

export function useTrial(
  { text, vars, opened, setVars }: Editing,
  vetted: VettedText | undefined,
  script: RefObject<ScriptText | null>,
  proposed: string,
): TrialNow {
  const [numbers, setNumbers] = useState(NO_NUMBERS);
  const [choice, setChoice] = useState<PastChoice>();
  const [node, setNode] = useState("");
  // Only valid scripts are backtested. Otherwise the last result stays visible.
  const isGood = vetted?.text === text && vetted.faults.length === 0 && text.trim() !== "";
  const about = { vars, dbrps: opened?.dbrps ?? [], id: opened?.id ?? (proposed || "new") };
  const trial = isGood && choice !== undefined ? { script: text, ...about, choice } : undefined;
  const tried = useTried(trial);
  const { report } = tried;
  const isNewest = tried.trial?.script === text && tried.trial.vars === vars;
  const original = report?.alerts.find((one) => one.node === node) ?? report?.alerts[0];
  useEffect(() => {
    if (report === undefined || !isNewest || original === undefined) return;
    script.current?.mark(numbersOf(original));
    setNumbers(NO_NUMBERS);
  }, [report, original]);
  const alert = useMemo(
    () => (original === undefined ? undefined : withNumbers(original, numbers)),
    [original, numbers],
  );
  const outcome = useMemo(() => {
    if (report === undefined || alert === undefined || original === undefined) return undefined;
    return alert.simple && (numbers.size > 0 || !isNewest)
      ? counted(alert)
      : sent(original, report);
  }, [report, alert, original, isNewest]);
  const write = (name: string, value: number): void => {
    const given = varOf(name);
    if (given === undefined) {
      script.current?.write(name, value);
      return;
    }
    setNumbers((known) => new Map(known).set(name, value));
    const type = vars[given]?.type ?? vetted?.vars[given]?.type ?? "float";
    setVars({ ...vars, [given]: { type, value, description: "" } });
  };
  const isExact = !tried.isQuick && isNewest && numbers.size === 0 && original !== undefined;
  return {
    tried,
    trial,
    choice,
    setChoice,
    node,
    setNode,
    alert,
    outcome,
    setNumbers,
    write,
    exact: isExact ? pagesSent(original) : undefined,
  };
}
