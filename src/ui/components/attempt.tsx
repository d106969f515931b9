/** Runs an action and shows the server's error if it fails. */

import { useState } from "preact/hooks";
import type { Refusal } from "../api/api.ts";
import { Sign } from "./level-icon.tsx";
import { visible } from "./name.tsx";

export interface Attempts {
  readonly problem: string;
  /** Runs the action. On failure, the error is shown after the given prefix. */
  readonly attempt: (without: string, work: () => Promise<unknown>) => Promise<void>;
}

/** The page is refreshed after every action, whether or not it succeeds. */
export function useAttempts(again: () => void): Attempts {
  const [problem, setProblem] = useState("");
  const attempt = async (without: string, work: () => Promise<unknown>): Promise<void> => {
    try {
      await work();
      setProblem("");
    } catch (error) {
      setProblem(`${without}: ${(error as Refusal).message}`);
    }
    again();
  };
  return { problem, attempt };
}

export function Problem({ text }: { text: string }) {
  if (text === "") return null;
  return (
    <p class="fault" role="alert">
      <Sign name="refused" />
      {visible(text)}
    </p>
  );
}
