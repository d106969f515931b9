/** The task editor: the script, with its backtest below. */

import type { RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { get, part, post, type Refusal } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { Problem } from "../components/attempt.tsx";
import { many } from "../components/format.ts";
import { visible } from "../components/name.tsx";
import { linkTo, type Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import type { NodeStats } from "../tasks/task.ts";
import type { Fault, ScriptVars } from "./answers.ts";
import { useSavedCount } from "./backtest/compared.ts";
import { Past } from "./backtest/past.tsx";
import { askForCase, type Trial } from "./backtest/use-backtest.ts";
import { Conflict } from "./conflict.tsx";
import { useVetted, useWords, type VettedText } from "./diagnostics.ts";
import { type SavedTask, sourceOf, statusOf } from "./editing.ts";
import { EditorHead } from "./editor-head.tsx";
import { Rail } from "./pipeline-gutter.tsx";
import { SaveForm } from "./save-form.tsx";
import { ScriptEditor, type ScriptText } from "./script/script-editor.tsx";
import { FirstWords } from "./starter-wizard.tsx";
import { usePageStyles } from "./styles.ts";
import { type Editing, useEditing } from "./use-editing.ts";
import { type TrialNow, useTrial } from "./use-trial.ts";
import { VarsForm } from "./vars-form.tsx";

interface RunningTask extends SavedTask {
  readonly stats: { readonly "node-stats"?: Readonly<Record<string, NodeStats>> } | null;
}

const EVERY_MS = 3000;

export function EditorPage({ place }: { place: Place }) {
  usePageStyles();
  const id = place.query.get("id") ?? "";
  const path = `/tasks/${part(id)}?script-format=raw`;
  const load = (signal: AbortSignal) =>
    id === "" ? Promise.resolve(null) : get<RunningTask>(path, signal);
  const { data: task, refusal, again } = usePolled(`editor ${id}`, load, EVERY_MS);
  useEffect(() => {
    setTitle(id === "" ? "New task" : visible(id));
  }, [id]);
  if (task === undefined) {
    return (
      <p class="none page">
        {refusal === undefined ? "Loading task…" : `Could not load the task: ${refusal.message}. `}
        <a class="link" href="#tasks">
          All tasks
        </a>
      </p>
    );
  }
  return <Editor key={id} task={task ?? undefined} again={again} />;
}

const NO_VARS: ScriptVars = {};
const NO_FAULTS: readonly Fault[] = [];

function Editor({ task, again }: { task: RunningTask | undefined; again: () => void }) {
  const script = useRef<ScriptText>(null);
  const editing = useEditing(task, (text) => script.current?.replace(text));
  const { opened, text, vars, isChanged, theirs } = editing;
  const [proposed, setProposed] = useState("");
  const [isSaving, setSaving] = useState(false);
  const [problem, setProblem] = useState("");
  const vetted = useVetted(text);
  const faults = vetted?.faults ?? NO_FAULTS;
  const now = useTrial(editing, vetted, script, proposed);
  const { tried, choice, exact, node } = now;
  const hasChanged = opened !== undefined && isChanged;
  const before = useSavedCount({ saved: opened, choice, tried, node, hasChanged });

  const attempt = (work: () => Promise<void>): void =>
    void work().then(
      () => setProblem(""),
      (error: Refusal) => setProblem(error.message),
    );
  const [fault] = faults;
  const save = (): void => {
    if (fault === undefined) setSaving(true);
    else script.current?.goTo(fault);
  };
  useSaveKey(save);
  return (
    <section class="editor">
      <EditorHead
        {...{ opened, faults, isSaving, save }}
        hasChanged={hasChanged}
        isEmpty={text.trim() === ""}
        onFormat={() => attempt(async () => replaceWith(script.current, await formatted(text)))}
        onCase={
          exact === undefined || now.trial === undefined
            ? undefined
            : () => attempt(() => saveCase(now.trial))
        }
      />
      <Problem text={problem} />
      {theirs !== undefined && <Conflict theirs={theirs} editing={editing} />}
      {isSaving && (
        <SaveForm
          written={{ text, vars }}
          saved={opened}
          proposed={proposed}
          isPlaced={(vetted?.dbrps.length ?? 0) > 0}
          source={sourceOf(tried.report)}
          verdict={
            exact === undefined || choice === undefined
              ? "This script has not been backtested yet."
              : `${choice.words} this rule would have fired ${many(exact, "time")}.`
          }
          onClose={() => setSaving(false)}
          onConflict={again}
          onSaved={(task) => {
            setSaving(false);
            editing.saved(task);
            if (opened === undefined) location.hash = linkTo("task", { id: task.id });
            else again();
          }}
        />
      )}
      {opened === undefined && text.trim() === "" && (
        <FirstWords
          onWrite={(made, name) => {
            setProposed(name);
            script.current?.replace(made);
          }}
        />
      )}
      <VarsForm declared={vetted?.vars ?? NO_VARS} given={vars} onChange={editing.setVars} />
      <Work
        {...{ editing, now, script, vetted }}
        stats={text === task?.script ? task.stats : null}
      />
      {vetted !== undefined && (
        <Past
          type={vetted.type === "batch" ? "batch" : "stream"}
          {...{ tried, exact, alert: now.alert, outcome: now.outcome }}
          before={hasChanged ? before : undefined}
          status={statusOf(fault, tried.isRunning && !tried.isQuick, now.alert)}
          task={opened?.id ?? ""}
          onChoose={now.setChoice}
          onNode={now.setNode}
          onWrite={now.write}
        />
      )}
    </section>
  );
}

interface WorkProps {
  readonly editing: Editing;
  readonly now: TrialNow;
  readonly script: RefObject<ScriptText | null>;
  readonly vetted: VettedText | undefined;
  /** The statistics of the running task. Null if the script has been edited. */
  readonly stats: RunningTask["stats"];
}

/** The script editor with the pipeline gutter beside it. */
function Work({ editing, now, script, vetted, stats }: WorkProps) {
  const words = useWords();
  const { text, opened } = editing;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keys
    <section class="work" aria-label="Script and pipeline" tabIndex={0}>
      <ScriptEditor
        {...{ text, words }}
        faults={vetted?.faults ?? NO_FAULTS}
        isFixed={(opened?.["template-id"] ?? "") !== ""}
        onReady={(ready) => {
          script.current = ready;
        }}
        onChange={(written) => {
          editing.setText(written.text);
          now.setNumbers(written.numbers);
        }}
      />
      <Rail
        nodes={vetted?.nodes ?? []}
        lines={text.split("\n").length}
        stats={stats?.["node-stats"]}
        faulty={new Set(now.tried.report?.errors.map((one) => one.node))}
      />
    </section>
  );
}

async function formatted(script: string): Promise<string> {
  return (await post<{ readonly script: string }>("/scripts/format", { script })).script;
}

function replaceWith(script: ScriptText | null, text: string): void {
  if (script !== null) script.replace(text);
}

async function saveCase(trial: Trial | undefined): Promise<void> {
  if (trial !== undefined) download(`${trial.id}.case`, await askForCase(trial));
}

function download(name: string, text: string): void {
  const address = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  const link = document.createElement("a");
  link.href = address;
  link.download = name.replaceAll("/", "-");
  link.click();
  URL.revokeObjectURL(address);
}

function useSaveKey(save: () => void): void {
  const latest = useRef(save);
  latest.current = save;
  useEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      latest.current();
    };
    document.addEventListener("keydown", press);
    return () => document.removeEventListener("keydown", press);
  }, []);
}
