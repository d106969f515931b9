/** A button that asks for confirmation before a destructive action. */

import { useEffect, useRef, useState } from "preact/hooks";
import { useFocusKept } from "./focus-back.ts";
import { visible } from "./name.tsx";

interface Props {
  /** The verb on the button, such as "Delete". */
  readonly does: string;
  /** The object of the action, for screen readers. */
  readonly what: string;
  /** The consequence, shown next to the confirmation buttons. */
  readonly asks?: string;
  /** Acts without asking, for low-impact actions. */
  readonly isSmall?: boolean;
  readonly onSure: () => void;
}

export function Sure({ does, what, asks = "", isSmall = false, onSure }: Props) {
  const [isAsking, setAsking] = useState(false);
  useFocusKept();
  const first = useRef<HTMLButtonElement>(null);
  const no = useRef<HTMLButtonElement>(null);
  const wasAsking = useRef(false);
  // Focus Cancel while confirming, and the original button afterwards.
  useEffect(() => {
    if (isAsking) no.current?.focus();
    else if (wasAsking.current) first.current?.focus();
    wasAsking.current = isAsking;
  }, [isAsking]);
  if (!isAsking) {
    return (
      <button
        type="button"
        class="act"
        ref={first}
        onClick={() => (isSmall ? onSure() : setAsking(true))}
      >
        {does}
        <span class="unseen"> {visible(what)}</span>
      </button>
    );
  }
  const answer = (isSure: boolean) => (): void => {
    setAsking(false);
    if (isSure) onSure();
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot stand in a line of buttons
    <span
      class="sure"
      role="group"
      aria-label={`${does} ${visible(what)}?`}
      onKeyDown={({ key }) => key === "Escape" && setAsking(false)}
    >
      {asks !== "" && <span>{visible(asks)}</span>}
      <button type="button" class="act danger" onClick={answer(true)}>
        Yes, {does.toLowerCase()}
      </button>
      <button type="button" class="link" ref={no} onClick={answer(false)}>
        Cancel
      </button>
    </span>
  );
}
