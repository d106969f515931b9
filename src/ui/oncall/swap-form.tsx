/** The form for a planned or immediate swap: which part of a shift, and who covers it. */

import { useEffect, useRef, useState } from "preact/hooks";
import { listed } from "../acks/holder.ts";
import type { Refusal } from "../api/api.ts";
import { useFocusBack } from "../components/focus-back.ts";
import { many } from "../components/format.ts";
import { Name, visible } from "../components/name.tsx";
import { checkTimeField, parseTimeField } from "../components/time-field.ts";
import { nameOf, type Person, type Rota, type Swap } from "./answers.ts";
import { isAwayIn } from "./away.ts";
import type { Bar, Calendar } from "./calendar.ts";
import type { Self } from "./self.tsx";
import { WhoAmI } from "./self.tsx";
import { alertsOf, type Held, type Part, partsOf, swap, takeAlerts } from "./swapping.ts";
import { fieldText, longTime } from "./zone.ts";

/** Further people are listed in a dropdown. */
const BUTTONS_MAX = 6;
/** Further alerts are summarized as "N other alerts". */
const ALERTS_MAX = 2;

interface Props {
  /** The rota that the shift comes from, which may be the off-hours rota. */
  readonly rota: Pick<Rota, "id" | "people">;
  readonly bar: Bar;
  readonly calendar: Calendar;
  readonly people: readonly Person[];
  readonly self: Self;
  readonly onDone: (made: Swap) => void;
  /** Cancels the swap that created this shift. */
  readonly onUndo: (id: string) => void;
  readonly onCancel: () => void;
}

export function SwapForm(props: Props) {
  const { rota, bar, calendar, people, self, onDone, onUndo, onCancel } = props;
  const { zone, now } = calendar;
  const isNow = bar.from <= now;
  const parts = partsOf(bar, calendar);
  const [at, setAt] = useState(0);
  const isOther = at === parts.length;
  const [typed, setTyped] = useState({
    from: fieldText(zone, Math.max(bar.from, now)),
    until: fieldText(zone, Math.min(bar.until, calendar.days.at(-1) ?? now)),
  });
  const [problem, setProblem] = useState("");
  const [isSending, setSending] = useState(false);
  const [other, setOther] = useState("");
  const holder = people.find(({ id }) => id === bar.who);
  const along = useAlong(isNow ? holder : undefined, rota.id);
  const form = useRef<HTMLFormElement>(null);
  const me = self.person;
  useFocusBack();
  useEffect(() => {
    const { current } = form;
    current?.querySelector<HTMLElement>(".primary, .act")?.focus({ preventScroll: true });
    current?.scrollIntoView({ block: "nearest" });
  }, []);

  const chosen: Omit<Part, "name"> = isOther
    ? { from: parseTimeField(typed.from, zone).ms, until: parseTimeField(typed.until, zone).ms }
    : (parts[at] ?? { from: bar.from });
  const isWrong = Number.isNaN(chosen.from) || Number.isNaN(chosen.until);
  const give = async (who: string): Promise<void> => {
    if (isWrong) return setProblem("enter a start and an end time");
    setSending(true);
    setProblem("");
    const begins = chosen.from <= Date.now();
    try {
      const user = me?.id ?? self.name;
      const made = await swap({ ...chosen, rota: rota.id, who, user, isNow: begins });
      if (who === me?.id && begins && along.isOn) await takeAlerts(along.alerts, self.name);
      onDone(made);
    } catch (error) {
      setProblem((error as Refusal).message);
      setSending(false);
    }
  };

  const isAway = (id: string): boolean => {
    const person = people.find((one) => one.id === id);
    return person !== undefined && isAwayIn(person, chosen.from, chosen.until ?? chosen.from);
  };
  // People with time off are listed last.
  const others = rota.people
    .filter((id) => id !== bar.who && id !== me?.id)
    .toSorted((a, b) => Number(isAway(a)) - Number(isAway(b)));
  const listedIds = new Set([...others.slice(0, BUTTONS_MAX), bar.who, me?.id]);
  const rest = people.filter(({ id }) => !listedIds.has(id));
  const isMine = bar.who !== "" && bar.who === me?.id;
  const button = (id: string, words: string, isFirst: boolean) => (
    <button
      key={id}
      type="button"
      class={isFirst ? "primary" : "act"}
      disabled={isSending}
      onClick={() => give(id)}
    >
      <span class="cut">{visible(words)}</span>
      {isAway(id) && <small>time off</small>}
    </button>
  );
  return (
    <form
      class="silence give"
      ref={form}
      onSubmit={(event) => event.preventDefault()}
      onKeyDown={({ key }) => key === "Escape" && onCancel()}
    >
      <p>
        <b>{isMine ? "You" : bar.who === "" ? "Nobody" : <Name>{nameOf(people, bar.who)}</Name>}</b>{" "}
        {isMine ? "are" : "is"} on call for <Name>{rota.id}</Name>{" "}
        {isNow ? "now" : `from ${longTime(zone, bar.from)}`}
        {bar.until < (calendar.days.at(-1) ?? 0) && `, until ${longTime(zone, bar.until)}`}.{" "}
        {bar.gap !== "" && visible(`${bar.gap}.`)}
      </p>
      <fieldset class="choice">
        <legend>Period</legend>
        {[...parts.map(({ name }) => name), "custom"].map((name, i) => (
          <label key={name}>
            <input type="radio" name="part" checked={i === at} onChange={() => setAt(i)} />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      {isOther && (
        <span class="times">
          {(["from", "until"] as const).map((name) => (
            <label key={name}>
              {name === "from" ? "Start" : "End"}{" "}
              <input
                class="field"
                type="datetime-local"
                value={typed[name]}
                onInput={({ currentTarget }) => {
                  checkTimeField(currentTarget, zone);
                  setTyped({ ...typed, [name]: currentTarget.value });
                }}
              />
            </label>
          ))}
        </span>
      )}
      {along.alerts.length > 0 && !isMine && me !== undefined && (
        <label class="along">
          <input
            type="checkbox"
            checked={along.isOn}
            onChange={({ currentTarget }) => along.set(currentTarget.checked)}
          />{" "}
          Also assign {alertWords(along.alerts)} from <Name>{nameOf(people, bar.who)}</Name> to me
        </label>
      )}
      {problem !== "" && (
        <p class="covers refused" role="alert">
          Could not create the swap: {visible(problem)}
        </p>
      )}
      <div class="go">
        {me !== undefined && !isMine && button(me.id, "Assign to me", true)}
        {me === undefined && <WhoAmI self={self} people={people} />}
        {others
          .slice(0, BUTTONS_MAX)
          .map((id, i) => button(id, `Assign to ${nameOf(people, id)}`, isMine && i === 0))}
        {rest.length > 0 && (
          <select
            class="field"
            aria-label="Assign to someone else"
            value={other}
            onChange={({ currentTarget }) => setOther(currentTarget.value)}
          >
            <option value="">Someone else…</option>
            {rest.map(({ id, name }) => (
              <option key={id} value={id}>
                {visible(name)}
              </option>
            ))}
          </select>
        )}
        {other !== "" && button(other, `Assign to ${nameOf(people, other)}`, false)}
        {bar.swap !== "" && bar.instead !== "" && (
          <button type="button" class="link" onClick={() => onUndo(bar.swap)}>
            Return to {visible(nameOf(people, bar.instead))}
          </button>
        )}
        <button type="button" class="link" onClick={onCancel}>
          Cancel
        </button>
      </div>
    </form>
  );
}

/**
 * Loads the alerts that the person on call has acknowledged. By default they move with the shift.
 */
function useAlong(holder: Person | undefined, rota: string) {
  const [alerts, setAlerts] = useState<readonly Held[]>([]);
  const [isOn, set] = useState(true);
  const id = holder?.id;
  useEffect(() => {
    // If this fails, the swap still works, but no alerts are reassigned.
    if (holder !== undefined) alertsOf(holder, rota).then(setAlerts, () => setAlerts([]));
  }, [id]);
  return { alerts, isOn, set };
}

function alertWords(alerts: readonly Held[]): string {
  const names = alerts.slice(0, ALERTS_MAX).map(({ event }) => visible(event));
  const more = alerts.length - names.length;
  const all = more === 0 ? names : [...names, many(more, "other alert")];
  return `${alerts.length === 1 ? "the alert" : "the alerts"} ${listed(all)}`;
}
