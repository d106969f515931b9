/** An attempt from a list that did not work, in the server's words. */

import { useState } from "preact/hooks";
import type { Refusal } from "../api/api.ts";
import { Sign } from "./level-icon.tsx";
import { visible } from "./name.tsx";

export interface Attempts {
  readonly problem: string;
  /** Does it; `without` says what stays as it was when it is refused. */
  readonly attempt: (without: string, work: () => Promise<unknown>) => Promise<void>;
}

/** `again` asks anew for what is shown. */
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
