/**
 * Forwards a configuration change to all members, also to those that do not share overrides. Members
 * that fail to apply the change are reported to the caller and are not retried.
 */

import { changeSettings, type SettingsChange } from "../calls/change-settings.ts";
import { isAway } from "../placement/task-placement.ts";
import type { ClusterView, Rpc } from "../ports.ts";
import { askMembers } from "../rpc/ask-members.ts";
import { serve } from "../rpc/typed-calls.ts";
import { SETTINGS_TIMEOUT_MS } from "./limits.ts";

export interface SettingsDeps {
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
  /**
   * Changes the local configuration. Resolves to an error message, or to an empty string on
   * success.
   */
  readonly change: (change: SettingsChange) => Promise<string>;
}

export interface FailedChange {
  /** The member's API address. */
  readonly member: string;
  readonly error: string;
}

export class SettingsChanges {
  readonly #deps: SettingsDeps;

  constructor(deps: SettingsDeps) {
    this.#deps = deps;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    const { rpc, change } = this.#deps;
    serve(rpc, changeSettings, async (_from, request) => ({ error: await change(request) }));
  }

  /**
   * Sends the change to the other members and returns those that did not apply it. With `isShared`, an
   * unreachable member is not reported, because it gets the change by replication.
   */
  async forwardToOthers(
    change: SettingsChange,
    isShared = false,
  ): Promise<readonly FailedChange[]> {
    const request = { payload: change, timeoutMs: SETTINGS_TIMEOUT_MS };
    const { responses, missing } = await askMembers(this.#deps, changeSettings, request, {
      isAsked: ({ status }) => (isShared ? !isAway(status) : status !== "left"),
    });
    const failed = missing.flatMap(({ member, reason, error }) =>
      isShared || reason === "not-asked" ? [] : { member, error },
    );
    return [...responses.map(({ member, response }) => ({ member, ...response })), ...failed]
      .filter(({ error }) => error !== "")
      .map(({ member, error }) => ({ member: member.apiAddress, error }));
  }
}
