/** The header of the alert list, with the time axis, and the crosshair that follows the pointer. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { HOUR_MS } from "#lib/time-units.ts";
import { formatTime } from "../components/format.ts";
import type { TimeRange } from "./alert-row.tsx";

/** The interval between axis labels, in hours. */
const LABEL_HOURS = 6;

export function TableHeader({
  name,
  hours,
  children,
}: {
  name: ComponentChildren;
  hours: TimeRange;
  children: ComponentChildren;
}) {
  const { from, to } = hours;
  const named: Date[] = [];
  const at = new Date(to);
  at.setMinutes(0, 0, 0);
  for (; at.getTime() > from; at.setTime(at.getTime() - HOUR_MS)) {
    if (at.getHours() % LABEL_HOURS === 0) named.push(new Date(at));
  }
  const time = (date: Date): string => `${String(date.getHours()).padStart(2, "0")}:00`;
  return (
    <div class="row heads">
      <span />
      <span class="open-name">{name}</span>
      <span class="hours">
        {children}
        {named.map((date) => {
          const left = (100 * (date.getTime() - from)) / (to - from);
          return (
            // A label near the right edge would overflow.
            <span key={date.getTime()} style={{ left: `${left}%` }}>
              {left < 92 && time(date)}
            </span>
          );
        })}
      </span>
      <span>Duration</span>
      <span>Notifications</span>
      <span />
    </div>
  );
}

/**
 * Helps to spot alerts that fired together. Updates the DOM directly to avoid re-rendering rows.
 */
export function Crosshair({ hours }: { hours: TimeRange }) {
  const line = useRef<HTMLDivElement>(null);
  const latest = useRef(hours);
  latest.current = hours;
  useEffect(() => {
    const cross = line.current;
    const list = cross?.parentElement;
    if (cross === null || list === null || list === undefined) return undefined;
    const move = ({ clientX, pointerType }: PointerEvent): void => {
      const box = list.querySelector(".hours")?.getBoundingClientRect();
      if (box === undefined) return;
      const share = (clientX - box.left) / box.width;
      cross.hidden = share < 0 || share > 1 || pointerType === "touch";
      const bottom = Math.min(innerHeight, list.getBoundingClientRect().bottom);
      cross.style.left = `${clientX}px`;
      cross.style.top = `${box.bottom}px`;
      cross.style.height = `${Math.max(0, bottom - box.bottom)}px`;
      const { from, to } = latest.current;
      if (cross.firstElementChild !== null)
        cross.firstElementChild.textContent = formatTime(from + share * (to - from));
    };
    const leave = (): void => {
      cross.hidden = true;
    };
    list.addEventListener("pointermove", move);
    list.addEventListener("pointerleave", leave);
    return () => {
      list.removeEventListener("pointermove", move);
      list.removeEventListener("pointerleave", leave);
    };
  }, []);
  return (
    <div class="cross" hidden ref={line} aria-hidden="true">
      <span />
    </div>
  );
}
