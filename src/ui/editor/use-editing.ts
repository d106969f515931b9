/** Tracks the local edits of a task against the server's version. */

import { useEffect, useState } from "preact/hooks";
import type { Vars } from "#api/tasks.ts";
import { draftOf, dropDraft, keepDraft } from "./drafts.ts";
import { hasChanged, type SavedTask, syncActionFor, type Written } from "./editing.ts";

export interface Editing extends Written {
  /** The base version. Undefined for a new task. */
  readonly opened: SavedTask | undefined;
  readonly isChanged: boolean;
  /** The conflicting version that someone else saved, until the user chooses one. */
  readonly conflicting: SavedTask | undefined;
  readonly setText: (text: string) => void;
  readonly setVars: (vars: Vars) => void;
  /** Discards the local edits and loads their version. */
  readonly adoptSavedVersion: () => void;
  /** Keeps the local edits, and makes their version the base. */
  readonly keepMine: () => void;
  /** Makes the task that was just saved the base. */
  readonly saved: (task: SavedTask) => void;
}

/** `now` is the server's current version. `replace` sets the editor's text. */
export function useEditing(now: SavedTask | undefined, replace: (text: string) => void): Editing {
  const key = now?.id ?? "";
  const [first] = useState(() => draftOf(key));
  const [opened, setOpened] = useState(first === undefined ? now : first.opened);
  const [text, setText] = useState(first?.text ?? now?.script ?? "");
  const [vars, setVars] = useState<Vars>(first?.vars ?? now?.vars ?? {});
  const written = { text, vars };
  const isChanged = hasChanged(opened, written);
  useEffect(() => {
    if (isChanged) keepDraft(key, { text, vars, opened });
    else dropDraft(key);
  }, [isChanged, text, vars, opened]);

  const news = syncActionFor(opened, now, written);
  const adoptSavedVersion = (): void => {
    if (now === undefined) return;
    setOpened(now);
    setVars(now.vars);
    if (text !== now.script) replace(now.script);
  };
  useEffect(() => {
    if (news !== "follow") return;
    if (isChanged) setOpened(now);
    else adoptSavedVersion();
  }, [news, now]);
  return {
    opened,
    isChanged,
    text,
    vars,
    setText,
    setVars,
    adoptSavedVersion,
    conflicting: news === "ask" ? now : undefined,
    keepMine: () => setOpened(now),
    saved(task) {
      setOpened(task);
      dropDraft(key);
    },
  };
}
