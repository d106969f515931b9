/** The form that creates or edits a silence. `children` are the matcher fields. */

import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Matcher, Silence } from "#api/silences.ts";
import { type ApiError, call } from "../api/api.ts";
import { useOwnName, useUserName } from "../api/user.ts";
import { useInitialFocus, useRestoreFocus } from "../components/focus.ts";
import { formatFutureTime, formatTimeField, pluralize } from "../components/format.ts";
import { checkTimeField, parseTimeField } from "../components/time-field.ts";
import { newBatchName } from "./batches.ts";
import { endingAt, LENGTHS, type Length, silenceCommand } from "./draft.ts";
import { Lengths } from "./lengths.tsx";
import { ReasonFields } from "./reason-fields.tsx";

interface Props {
  /** One list of matchers for each silence to create. */
  readonly silences: readonly (readonly Matcher[])[];
  /** The number of firing alerts that match. */
  readonly covered: number;
  /** A sentence that describes the matching alerts. */
  readonly covers: string;
  /** The form was opened from an alert, so the silence starts immediately. */
  readonly isOfAlert: boolean;
  /** Whether "End with these alerts" is ticked at first. */
  readonly endsWithAlerts?: boolean;
  readonly edited?: Silence | undefined;
  /** The matchers are not final yet. */
  readonly isLoading?: boolean;
  readonly onDone: () => void;
  readonly onCancel: () => void;
  readonly children: ComponentChildren;
}

export function SilenceForm(props: Props) {
  useRestoreFocus();
  const { silences, covered, covers, isOfAlert, edited, onDone, onCancel, children } = props;
  const [length, setLength] = useState<Length>(
    edited ? endingAt(Date.parse(edited.ends)) : LENGTHS[1],
  );
  const [starts, setStarts] = useState(
    edited?.status === "pending" ? formatTimeField(Date.parse(edited.starts)) : "",
  );
  const [comment, setComment] = useState(edited?.comment ?? "");
  const [endsWithAlerts, setEndsWithAlerts] = useState(
    (edited?.["end-with-alerts"] ?? props.endsWithAlerts) === true,
  );
  // A retry after a failure continues the same batch.
  const [batch] = useState(newBatchName);
  const user = useUserName();
  const { name, remember } = useOwnName();
  const [typed, setTyped] = useState(edited?.author ?? name);
  const [errorText, setErrorText] = useState("");
  const [isSending, setSending] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const first = isOfAlert ? ".primary" : "input";
  useInitialFocus(() => form.current?.querySelector<HTMLElement>(first), [isOfAlert]);

  const begin = parseTimeField(starts).ms || Date.now();
  const by = user || typed.trim() || "browser";
  const later = starts === "" ? undefined : begin;
  const words = { length, author: by, comment, endsWithAlerts, starts: later };
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setSending(true);
    try {
      const end =
        length.duration === undefined
          ? { ends: isoOf(length.end(begin)) }
          : { duration: length.duration };
      for (const matchers of silences) {
        await call("POST /alerts/silences", {
          body: {
            matchers,
            ...end,
            ...(later === undefined ? {} : { starts: isoOf(later) }),
            author: (user && edited?.author) || by,
            comment,
            ...(edited && { replaces: edited.id }),
            ...(silences.length > 1 && { batch }),
            ...(endsWithAlerts && { "end-with-alerts": true }),
          },
        });
      }
      if (user === "" && !edited) remember(typed);
      onDone();
    } catch (error) {
      setErrorText((error as ApiError).message);
      setSending(false);
    }
  };
  const isEmpty = silences.length === 0;
  return (
    <form
      class="silence"
      ref={form}
      onSubmit={submit}
      onKeyDown={(event) => event.key === "Escape" && onCancel()}
    >
      {children}
      {!isOfAlert && (
        <label class="why by">
          Start
          <input
            class="field"
            type="datetime-local"
            value={starts}
            onInput={({ currentTarget }) => {
              checkTimeField(currentTarget);
              setStarts(currentTarget.value);
            }}
          />
        </label>
      )}
      <Lengths legend="Duration" {...{ begin }} chosen={length} choose={setLength} />
      <label class="end-with-alerts">
        <input
          type="checkbox"
          checked={endsWithAlerts}
          onChange={() => setEndsWithAlerts(!endsWithAlerts)}
        />
        End with these alerts
      </label>
      <ReasonFields
        {...{ comment, setComment, user, typed, setTyped }}
        example="Replacing the disk"
      />
      <Covers {...{ errorText, isEmpty, covers, endsWithAlerts }} />
      <div class="go">
        <button
          type="submit"
          class="primary"
          disabled={isEmpty || props.isLoading || isSending || length.end(begin) <= begin}
        >
          {/* The alerts that fire now say nothing about a later start. */}
          {later !== undefined && later > Date.now()
            ? `Silence from ${formatFutureTime(later)}`
            : covered === 0
              ? "Silence"
              : `Silence ${pluralize(covered, "alert")}`}{" "}
          until {formatFutureTime(length.end(begin))}
        </button>
        <button type="button" class="link" onClick={onCancel}>
          Cancel
        </button>
        {!isEmpty && !edited && (
          <details class="aside cli">
            <summary>CLI</summary>
            <code>
              {silences.map((matchers) => silenceCommand(matchers, words, begin)).join("\n")}
            </code>
          </details>
        )}
      </div>
    </form>
  );
}

interface CoversProps {
  readonly errorText: string;
  readonly isEmpty: boolean;
  readonly endsWithAlerts: boolean;
  readonly covers: string;
}

function Covers({ errorText, isEmpty, covers, endsWithAlerts }: CoversProps) {
  return (
    <p class="covers" role="status">
      {errorText !== "" ? (
        <span class="failure">Could not save the silence: {errorText}</span>
      ) : isEmpty ? (
        "Add at least one matcher."
      ) : (
        <>
          <b>{covers}</b> Silenced alerts are still evaluated and shown, but send no notifications.
          {endsWithAlerts &&
            " The silence ends earlier once its alerts have been resolved for five minutes."}
        </>
      )}
    </p>
  );
}

function isoOf(at: number): string {
  return new Date(at).toISOString();
}
