/**
 * Forwards a configuration change to all members, also to those that do not share overrides. Members
 * that fail to apply the change are reported to the caller and are not retried.
 */

import { errorMessage } from "#lib/errors.ts";
import { changeSettings, type SettingsChange } from "../calls/change-settings.ts";
import { isAway } from "../placement/task-placement.ts";
import type { ClusterView, MemberView, Rpc } from "../ports.ts";
import { isUnknownCall } from "../rpc/rpc-error.ts";
import { callPeer, serve } from "../rpc/typed-calls.ts";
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
    const { members, localId } = this.#deps.membership.view();
    const others = members.filter(
      ({ id, status }) => id !== localId && (isShared ? !isAway(status) : status !== "left"),
    );
    const results = await Promise.all(
      others.map((member) => this.#forward(member, change, isShared)),
    );
    return results.filter(({ error }) => error !== "");
  }

  async #forward(
    { id, apiAddress }: MemberView,
    payload: SettingsChange,
    isShared: boolean,
  ): Promise<FailedChange> {
    const options = { payload, timeoutMs: SETTINGS_TIMEOUT_MS };
    const { error } = await callPeer(this.#deps.rpc, changeSettings, id, options).catch(
      (reason) => {
        if (isUnknownCall(reason))
          return { error: "it is of an earlier release: change its configuration itself" };
        return { error: isShared ? "" : errorMessage(reason) };
      },
    );
    return { member: apiAddress, error };
  }
}
