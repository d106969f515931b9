/** Explains that a result is an estimate, with controls to start or stop the exact count. */

import type { Steering, Tried } from "./use-backtest.ts";

export function Exactly({ tried }: { tried: Tried & Steering }) {
  const { isRunning, share, stop, goOn } = tried;
  if (!isRunning) {
    return (
      <p class="faint">
        This is an estimate. Short alerts that are close together may be counted as one.{" "}
        <button type="button" class="link" onClick={goOn}>
          Run exact count
        </button>
      </p>
    );
  }
  return (
    <p class="faint exactly">
      This is an estimate. Short alerts that are close together may be counted as one. Running the
      exact count:
      <progress aria-label="Backtest progress" {...(share === undefined ? {} : { value: share })} />
      <button type="button" class="link" onClick={stop}>
        Stop
      </button>
    </p>
  );
}
