/** The rule's past alerts: the engine's word, and the browser's own count while a threshold moves. */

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
  /** Absent while there is nothing to try. */
  readonly trial: Trial | undefined;
  readonly choice: PastChoice | undefined;
  readonly setChoice: (choice: PastChoice) => void;
  readonly node: string;
  readonly setNode: (node: string) => void;
  /** With the thresholds as they are now. */
  readonly alert: TriedAlert | undefined;
  readonly outcome: Outcome | undefined;
  /** The number of notifications by the engine's exact count; undefined while that is not known. */
  readonly exact: number | undefined;
  readonly setNumbers: (numbers: ReadonlyMap<string, number>) => void;
  /** Writes a threshold into the script or its vars. */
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
  // A script without faults is tried; the last one that had none stays in sight.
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
