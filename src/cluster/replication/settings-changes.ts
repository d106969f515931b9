/**
 * Changes of the configuration that are meant for all members. Each member keeps its own configuration; those that did not take a
 * change are named, and nobody tries again for them.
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
  /** Changes this member's own configuration; resolves with why it did not, empty when it did. */
  readonly change: (change: SettingsChange) => Promise<string>;
}

export interface NotChanged {
  /** Its API address. */
  readonly member: string;
  readonly error: string;
}

export class SettingsChanges {
  readonly #parts: SettingsParts;

  constructor(parts: SettingsParts) {
    this.#parts = parts;
  }

  /** Starts answering. Call it before RPC accepts connections. */
  open(): void {
    const { rpc, change } = this.#parts;
    serve(rpc, changeSettings, async (_from, asked) => ({ error: await change(asked) }));
  }

  /** Resolves with the members, without this one, that did not take it. */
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
