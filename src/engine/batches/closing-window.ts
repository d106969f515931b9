/**
 * Tells later nodes which point has closed the window that is being emitted. After a pause of its
 * sender, a window's result has an old time, although no point is late.
 */

export class ClosingWindow {
  /** The time of the closing point. `undefined` unless a window is being emitted. */
  pointMs: number | undefined = undefined;
  /**
   * While a window is being emitted that has taken in old points from before its start, such as those
   * of a backfill: how long before that start the oldest is. Otherwise 0. Only the first such emission has it.
   */
  oldAgeMs = 0;

  /** Emits a window with `send`, and takes over its mark of old points. */
  emit(window: { oldAgeMs: number }, pointMs: number, send: () => void): void {
    const outer = this.enter(pointMs);
    const outerAgeMs = this.oldAgeMs;
    this.oldAgeMs = Math.max(outerAgeMs, window.oldAgeMs);
    window.oldAgeMs = 0;
    send();
    this.oldAgeMs = outerAgeMs;
    this.pointMs = outer;
  }

  /** Returns the value to restore afterwards, because one window's result can close another. */
  enter(pointMs: number): number | undefined {
    const outer = this.pointMs;
    this.pointMs = outer ?? pointMs;
    return outer;
  }
}
