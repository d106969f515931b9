/** A button that cannot be taken back, or concerns many, asks first. */

import { useEffect, useRef, useState } from "preact/hooks";
import { useFocusKept } from "./focus-back.ts";
import { visible } from "./name.tsx";

interface Props {
  /** The button's word: "Delete". */
  readonly does: string;
  /** To whom: read out, and named in the question. */
  readonly what: string;
  /** The consequence, shown beside the answers. */
  readonly asks?: string;
  /** The change concerns so little that nobody is asked. */
  readonly isSmall?: boolean;
  readonly onSure: () => void;
}

export function Sure({ does, what, asks = "", isSmall = false, onSure }: Props) {
  const [isAsking, setAsking] = useState(false);
  useFocusKept();
  const first = useRef<HTMLButtonElement>(null);
  const no = useRef<HTMLButtonElement>(null);
  const wasAsking = useRef(false);
  // The focus goes to the harmless answer, and back.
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
