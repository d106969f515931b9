/** Sends test notifications to a person's contact methods, and keeps the results. */

import { useState } from "preact/hooks";
import { post, type Refusal } from "../api/api.ts";
import { span } from "../components/format.ts";
import type { Way } from "../oncall/answers.ts";

export interface Tested {
  readonly sign: "told" | "refused" | "waiting";
  readonly text: string;
}

/** This internal topic has one handler for each contact method. */
const TOPIC = "kapacitor:oncall";

export function useTests(person: string) {
  const [of, setAll] = useState<ReadonlyMap<Way, Tested>>(new Map());
  const send = async (way: Way, at: number): Promise<void> => {
    const say = (sign: Tested["sign"], text: string): void =>
      setAll((all) => new Map(all).set(way, { sign, text }));
    say("waiting", "Sending test…");
    const begun = performance.now();
    try {
      const { success, message } = await post<{
        readonly success: boolean;
        readonly message: string;
      }>("/alerts/tests", { topic: TOPIC, handler: at === 0 ? person : `${person}:${at + 1}` });
      if (success) say("told", `Sent in ${span(performance.now() - begun)}`);
      else say("refused", `Failed: ${message}`);
    } catch (error) {
      say("refused", `Could not send the test: ${(error as Refusal).message}`);
    }
  };
  return { of, send };
}
