/** The shown result was counted quickly: how far the exact count is, and a way to do without it. */

import type { Steering, Tried } from "./use-backtest.ts";

export function Exactly({ tried }: { tried: Tried & Steering }) {
  const { isRunning, share, stop, goOn } = tried;
  if (!isRunning) {
    return (
      <p class="faint">
        This is a first count: short alerts close together may count as one.{" "}
        <button type="button" class="link" onClick={goOn}>
          Count exactly
        </button>
      </p>
    );
  }
  return (
    <p class="faint exactly">
      This is a first count: short alerts close together may count as one. The exact count reads
      every point:
      <progress
        aria-label="Data that has come"
        {...(share === undefined ? {} : { value: share })}
      />
      <button type="button" class="link" onClick={stop}>
        Stop
      </button>
    </p>
  );
}
