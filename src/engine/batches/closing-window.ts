/**
 * Tells later nodes which point has closed the window that is being emitted. After a pause of its
 * sender, a window's result has an old time, although no point is late.
 */

export class ClosingWindow {
  /** The time of the closing point. `undefined` unless a window is being emitted. */
  pointMs: number | undefined = undefined;

  /** Returns the value to restore afterwards, because one window's result can close another. */
  enter(pointMs: number): number | undefined {
    const outer = this.pointMs;
    this.pointMs = outer ?? pointMs;
    return outer;
  }
}
