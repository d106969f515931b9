/** On one time, a lane for the level and one for everybody who was or was not notified. */

import { receiverName } from "#alert/receiver-name.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import type { Planned } from "../api/answers.ts";
import { clock } from "../components/format.ts";
import { Sign, type SignName } from "../components/level-icon.tsx";
import { type Run, Strip } from "../components/level-timeline.tsx";
import { Name } from "../components/name.tsx";
import type { Line } from "./timeline.ts";
import { ValueLane, type Values } from "./values.tsx";

interface Props {
  readonly runs: readonly Run[];
  readonly lines: readonly Line[];
  readonly from: number;
  readonly to: number;
  readonly now: number;
  /** Stands behind "now". */
  readonly next: readonly Planned[];
  /** Absent until somebody asks for them. */
  readonly values?: Values | undefined;
}

/** Steps between named times, and how many of those there may be. */
const STEPS = [1 / 6, 1, 5, 15, 30, 60, 180, 360, 720, 1440, 10_080].map((one) => one * MINUTE_MS);
const TICKS_MAX = 7;
/** Share of the time at its end that gets no name. */
const LAST = 0.05;
/** Share that the name of a time takes, on a phone. */
const NAME = 0.16;

/** Round times of the viewer's clock. */
function ticksOf(from: number, to: number): readonly number[] {
  const step = STEPS.find((one) => (to - from) / one <= TICKS_MAX) ?? (to - from) / TICKS_MAX;
  const zone = new Date(to).getTimezoneOffset() * MINUTE_MS;
  const first = Math.ceil((from - zone) / step) * step + zone;
  const count = Math.max(0, Math.floor((to - first) / step) + 1);
  return Array.from({ length: count }, (_, i) => first + i * step);
}

export function Lanes({ runs, lines, from, to, now, next, values }: Props) {
  const left = (at: number): string =>
    `${Math.min(100, Math.max(0, (100 * (at - from)) / (to - from)))}%`;
  const planned = next.filter(({ at }) => Date.parse(at) <= to);
  const handlers = new Set([...lines, ...planned].map(({ handler }) => handler));
  handlers.delete("");
  // The last one's words would stand beside the picture.
  const ticks = ticksOf(from, to - (to - from) * LAST);
  const hasNow = planned.length > 0;
  const named = ticks.filter(
    (at) => !hasNow || at - now > (to - from) * LAST || now - at > (to - from) * NAME,
  );
  const isShort = to - from < TICKS_MAX * MINUTE_MS;
  return (
    <figure
      class={`lanes ${planned.length > 0 ? "planned" : ""}`}
      style={{ "--now": left(now) }}
      aria-hidden="true"
    >
      <span />
      <div class="lane hours">
        {named.map((at) => (
          <span key={at} style={{ left: left(at) }}>
            {clock(at, isShort).replace(/^.*, /, "")}
          </span>
        ))}
        {planned.length > 0 && (
          <b class="now-word" style={{ left: left(now) }}>
            now
          </b>
        )}
      </div>
      {values !== undefined && (
        <>
          <Name class="cut">{values.field}</Name>
          <ValueLane {...{ values, from, to }} />
        </>
      )}
      <span>Level</span>
      <div class="lane">
        <Strip
          runs={runs.map((run) => ({ ...run, to: Math.min(run.to, now) }))}
          {...{ from, to }}
        />
      </div>
      {[...handlers].map((handler) => (
        <>
          <Name class="cut">{receiverName(handler)}</Name>
          <div class="lane line">
            {lines
              .filter((line) => line.handler === handler)
              .map((line) => (
                <span key={line.at} class="at" style={{ left: left(line.at) }}>
                  <Sign name={line.sign as SignName} />
                </span>
              ))}
            {planned
              .filter((one) => one.handler === handler)
              .map((one) => (
                <span key={one.at} class="at" style={{ left: left(Date.parse(one.at)) }}>
                  <Sign name="waiting" />
                </span>
              ))}
          </div>
        </>
      ))}
    </figure>
  );
}
