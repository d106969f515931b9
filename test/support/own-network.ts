/** An isolated network namespace in which programs can use their default ports. Requires root. */

import { netLabProblem } from "../../scripts/lab/net-lab.ts";
import { found } from "./until.ts";

/** Gives the reason why no such network is possible here, or `undefined`. */
export const ownNetworkProblem = netLabProblem;

export class OwnNetwork {
  /** The command prefix that runs a program in the namespace. */
  readonly launch: readonly string[];
  readonly #holder: Bun.Subprocess;

  private constructor(holder: Bun.Subprocess) {
    this.#holder = holder;
    this.launch = ["nsenter", `--target=${holder.pid}`, "--net"];
  }

  static async open(): Promise<OwnNetwork> {
    const hold = "ip link set lo up && echo up && exec sleep infinity";
    const holder = Bun.spawn(["unshare", "--net", "sh", "-c", hold], { stdout: "pipe" });
    const reader = holder.stdout.getReader();
    await found("the loopback", async () => (await reader.read()).value);
    return new OwnNetwork(holder);
  }

  async close(): Promise<void> {
    this.#holder.kill("SIGKILL");
    await this.#holder.exited;
  }
}
