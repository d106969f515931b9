/**
 * `change-settings`: applies a configuration override that an operator has requested for all
 * members.
 */

import { defineCall, wireRecord, wireText } from "../rpc/define-call.ts";

export interface SettingsChange {
  readonly section: string;
  /** Absent when the change adds or removes elements of the section. */
  readonly element?: string | undefined;
  /** The action in the API's format. The receiving member validates it. */
  readonly action: Readonly<Record<string, unknown>>;
}

/** `error` says why the member rejected the change. It is empty on success. */
export interface SettingsResponse {
  readonly error: string;
}

export const changeSettings = defineCall<SettingsChange, SettingsResponse>({
  number: 27,
  name: "change-settings",
  parseRequest: (input) => {
    const raw = wireRecord(input, "change");
    const element = raw["element"];
    return {
      section: wireText(raw["section"], "section"),
      ...(element === undefined ? {} : { element: wireText(element, "element") }),
      action: wireRecord(raw["action"], "action"),
    };
  },
  parseAnswer: (input) => ({ error: wireText(wireRecord(input, "answer")["error"], "error") }),
});
