/** Limits a child process to a share of a core by stopping it, which needs no privileges. */

import { mainThreadMs } from "../bench-process.ts";

const CHECK_MS = 4;
/** Unused time is kept for this long, so that waiting for a core of a busy machine loses none. */
const PERIOD_MS = 1_000;

export class CpuShare implements Disposable {
  /** The share of a core that the main thread gets. */
  share = 1;
  readonly #pid: number;
  readonly #timer = setInterval(() => this.#check(), CHECK_MS);
  #checkedMs = performance.now();
  #usedMs: number;
  #creditMs = 0;
  #isStopped = false;

  constructor(pid: number) {
    this.#pid = pid;
    this.#usedMs = mainThreadMs(pid);
  }

  #check(): void {
    const [nowMs, usedMs] = [performance.now(), mainThreadMs(this.#pid)];
    const gainedMs = this.share * (nowMs - this.#checkedMs) - (usedMs - this.#usedMs);
    this.#creditMs = Math.min(this.#creditMs + gainedMs, this.share * PERIOD_MS);
    [this.#checkedMs, this.#usedMs] = [nowMs, usedMs];
    this.#setStopped(this.share < 1 && this.#creditMs < 0);
  }

  #setStopped(isStopped: boolean): void {
    if (isStopped !== this.#isStopped) process.kill(this.#pid, isStopped ? "SIGSTOP" : "SIGCONT");
    this.#isStopped = isStopped;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#setStopped(false);
  }
}
