/**
 * Tells later nodes which point has closed the window that is being emitted. After a pause of its
 * sender, a window's result has an old time, although no point is late.
 */

export class ClosingWindow {
  /** The time of the closing point. `undefined` unless a window is being emitted. */
  pointMs: number | undefined = undefined;
  /**
   * True while a window is being emitted that has taken in an old point from before its start, such
   * as one of a backfill. Only the first such emission says so.
   */
  hasOldPoints = false;

  /** Emits a window with `send`, and takes over its mark of old points. */
  emit(window: { hasOldPoints: boolean }, pointMs: number, send: () => void): void {
    const outer = this.enter(pointMs);
    const hadOldPoints = this.hasOldPoints;
    this.hasOldPoints ||= window.hasOldPoints;
    window.hasOldPoints = false;
    send();
    this.hasOldPoints = hadOldPoints;
    this.pointMs = outer;
  }

  /** Returns the value to restore afterwards, because one window's result can close another. */
  enter(pointMs: number): number | undefined {
    const outer = this.pointMs;
    this.pointMs = outer ?? pointMs;
    return outer;
  }
}
