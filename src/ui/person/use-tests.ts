/** Sends test notifications to a person's contact methods, and keeps the results. */

import { useState } from "preact/hooks";
import type { ContactMethod } from "#api/oncall.ts";
import { type ApiError, call } from "../api/api.ts";
import { formatDuration } from "../components/format.ts";

export interface TestResult {
  readonly icon: "success" | "failure" | "waiting";
  readonly text: string;
}

/** This internal topic has one handler for each contact method. */
const TOPIC = "kapacitor:oncall";

export function useTests(person: string) {
  const [of, setAll] = useState<ReadonlyMap<ContactMethod, TestResult>>(new Map());
  const send = async (method: ContactMethod, at: number): Promise<void> => {
    const setResult = (icon: TestResult["icon"], text: string): void =>
      setAll((all) => new Map(all).set(method, { icon, text }));
    setResult("waiting", "Sending test…");
    const begun = performance.now();
    try {
      const { success, message } = await call("POST /alerts/tests", {
        body: { topic: TOPIC, handler: at === 0 ? person : `${person}:${at + 1}` },
      });
      if (success) setResult("success", `Sent in ${formatDuration(performance.now() - begun)}`);
      else setResult("failure", `Failed: ${message}`);
    } catch (error) {
      setResult("failure", `Could not send the test: ${(error as ApiError).message}`);
    }
  };
  return { of, send };
}
