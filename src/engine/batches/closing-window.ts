/** Tells later nodes which window is being emitted, because its results can have the times of its points. */

export class ClosingWindow {
  /** `undefined` unless a window is being emitted. */
  endMs: number | undefined = undefined;

  /** Returns the value to restore afterwards, because one window can close another. */
  enter(endMs: number): number | undefined {
    const outer = this.endMs;
    this.endMs = endMs;
    return outer;
  }
}
