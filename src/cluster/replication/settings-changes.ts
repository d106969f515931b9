/**
 * Forwards a configuration change to all members. Each member keeps its own configuration. Members
 * that fail to apply the change are reported to the caller and are not retried.
 */

import { errorMessage } from "#lib/errors.ts";
import { changeSettings, type SettingsChange } from "../calls/change-settings.ts";
import type { ClusterView, MemberView, Rpc } from "../ports.ts";
import { isUnknownCall } from "../rpc/rpc-error.ts";
import { ask, serve } from "../rpc/typed-calls.ts";
import { SETTINGS_TIMEOUT_MS } from "./limits.ts";

export interface SettingsParts {
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
  /**
   * Changes the local configuration. Resolves to an error message, or to an empty string on
   * success.
   */
  readonly change: (change: SettingsChange) => Promise<string>;
}

export interface NotChanged {
  /** The member's API address. */
  readonly member: string;
  readonly error: string;
}

export class SettingsChanges {
  readonly #parts: SettingsParts;

  constructor(parts: SettingsParts) {
    this.#parts = parts;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    const { rpc, change } = this.#parts;
    serve(rpc, changeSettings, async (_from, asked) => ({ error: await change(asked) }));
  }

  /** Sends the change to the other members and returns those that did not apply it. */
  async tellOthers(change: SettingsChange): Promise<readonly NotChanged[]> {
    const { members, localId } = this.#parts.membership.view();
    const others = members.filter(({ id, status }) => id !== localId && status !== "left");
    const answers = await Promise.all(others.map((member) => this.#tell(member, change)));
    return answers.filter(({ error }) => error !== "");
  }

  async #tell({ id, apiAddress }: MemberView, payload: SettingsChange): Promise<NotChanged> {
    const how = { payload, timeoutMs: SETTINGS_TIMEOUT_MS };
    const { error } = await ask(this.#parts.rpc, changeSettings, id, how).catch((reason) => ({
      error: isUnknownCall(reason)
        ? "it is of an earlier release: change its configuration itself"
        : errorMessage(reason),
    }));
    return { member: apiAddress, error };
  }
}
