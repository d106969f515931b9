/** The Snooze button, which acknowledges alerts for a limited time. */

import { useState } from "preact/hooks";
import { SNOOZES, type Snooze } from "#domain/snooze.ts";

/** Renders the button and its choices inside a row of buttons. */
export function SnoozeButton({ snooze }: { snooze: (length: Snooze) => void }) {
  const [isOpen, setOpen] = useState(false);
  const choose = (length: Snooze): void => {
    setOpen(false);
    snooze(length);
  };
  return (
    <>
      <button type="button" class="act" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Snooze…
      </button>
      {isOpen && (
        <fieldset
          class="go people"
          aria-label="Snooze"
          onKeyDown={({ key }) => key === "Escape" && setOpen(false)}
        >
          {SNOOZES.map((length) => (
            <button key={length.id} type="button" class="act" onClick={() => choose(length)}>
              {length.label}
            </button>
          ))}
        </fieldset>
      )}
    </>
  );
}
