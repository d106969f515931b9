/** Edits and tests a person's contact methods. */

import { useEffect, useState } from "preact/hooks";
import { redactValue } from "#lib/http/redact-url.ts";
import { Sign } from "../components/level-icon.tsx";
import { visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { type Kind, loadKinds, optionText } from "../handlers/kinds.ts";
import type { Way } from "../oncall/answers.ts";
import { FieldFault, type Refused } from "../oncall/forms/field-fault.tsx";
import { wayTitle, wayWord } from "../oncall/way-words.ts";
import { WayForm } from "./contact-method-form.tsx";
import { AFTERS, inOrder } from "./draft.ts";
import type { Tested } from "./use-tests.ts";

interface Props {
  readonly ways: readonly Way[];
  readonly change: (ways: readonly Way[]) => void;
  readonly refused: Refused | undefined;
  readonly tests: ReadonlyMap<Way, Tested>;
  /** Tests the saved version of a contact method. */
  readonly test: (way: Way) => void;
  /** Why tests are disabled. Empty if they are enabled. */
  readonly whyNoTest: string;
  readonly mayChange: boolean;
}

/** Kinds that get their own button, most intrusive first. The others are in a dropdown. */
const PERSONAL = ["ntfy", "pushover", "twilio", "smtp", "slack", "telegram", "discord", "teams"];
const BUTTONS_MAX = 5;
/** Kinds that cannot be a contact method, because they notify several people. */
const OTHERS = ["oncall"];

export function Ways(props: Props) {
  const { ways, change, refused, mayChange } = props;
  const [kinds, setKinds] = useState<readonly Kind[]>([]);
  const [opened, open] = useState<number>();
  useEffect(() => {
    // Without the kinds, existing contact methods can still be viewed, tested and delayed.
    if (mayChange) loadKinds().then(setKinds, () => setKinds([]));
  }, [mayChange]);
  const add = (way: Way): void => {
    change([...ways, way]);
    open(ways.length);
  };
  return (
    <>
      <ul class="lines way-list">
        {inOrder(ways).map(([at, way]) => (
          <WayLine
            key={at}
            {...{ at, way, ...props }}
            kind={kinds.find(({ name }) => name === way.kind)}
            isOpen={opened === at}
            open={() => open(opened === at ? undefined : at)}
            leave={() => {
              open(undefined);
              change(ways.toSpliced(at, 1));
            }}
          />
        ))}
      </ul>
      <FieldFault refused={refused} of={["ways"]} />
      {mayChange && kinds.length > 0 && <Add {...{ kinds, add }} hasWays={ways.length > 0} />}
    </>
  );
}

interface LineProps extends Props {
  readonly at: number;
  readonly way: Way;
  readonly kind: Kind | undefined;
  readonly isOpen: boolean;
  readonly open: () => void;
  readonly leave: () => void;
}

function WayLine(props: LineProps) {
  const { at, way, ways, kind, change, tests, test, whyNoTest, isOpen, open, refused } = props;
  const tested = tests.get(way);
  const word = wayWord(way);
  const { after = "", options } = way;
  const isKnown = AFTERS.some(([value]) => value === after);
  const { after: _, ...atOnce } = way;
  const replace = (next: Way): void => change(ways.with(at, next));
  const values = Object.values(Object(redactValue(options ?? {})) as Record<string, unknown>);
  return (
    <li onKeyDown={({ key }) => key === "Escape" && isOpen && open()}>
      <label>
        <span class="unseen">{visible(word)}, delay</span>
        <select
          class="field"
          value={after}
          onChange={({ currentTarget: { value } }) =>
            replace(value === "" ? atOnce : { ...way, after: value })
          }
        >
          {AFTERS.map(([value, words]) => (
            <option key={value} value={value}>
              {words}
            </option>
          ))}
          {!isKnown && <option value={after}>after {after}</option>}
        </select>
      </label>
      <span>
        <b>{visible(wayTitle(way))}</b>
        <small>
          {visible(
            [way.kind, ...values.map(optionText)]
              .filter((one) => one !== word.toLowerCase())
              .join(", "),
          )}
          {kind?.isOff === true && !isOpen && (
            <>
              {". "}This service is disabled, so notifications are not sent.{" "}
              <a class="link" href={linkTo("handlers", { service: way.kind })}>
                Configure service
              </a>
            </>
          )}
        </small>
      </span>
      <span class={`state-word ${tested?.sign ?? ""}`} role="status">
        {tested !== undefined && (
          <>
            <Sign name={tested.sign} />
            <span>{visible(tested.text)}</span>
          </>
        )}
      </span>
      <span class="go">
        {kind !== undefined && (
          <button type="button" class="link" aria-expanded={isOpen} onClick={open}>
            {isOpen ? "Close" : "Edit"}
            <span class="unseen"> {visible(word)}</span>
          </button>
        )}
        <button type="button" class="link" onClick={props.leave}>
          Remove<span class="unseen"> {visible(word)}</span>
        </button>
        <button
          type="button"
          class="act"
          disabled={whyNoTest !== "" || tested?.sign === "waiting"}
          title={whyNoTest}
          onClick={() => test(way)}
        >
          {word === "call" ? "Test call" : "Send test"}
        </button>
      </span>
      <FieldFault refused={refused} of={["ways"]} at={at} />
      {isOpen && kind !== undefined && (
        <WayForm key={way.kind} {...{ way, kind }} change={replace} close={open} />
      )}
    </li>
  );
}

interface AddProps {
  readonly kinds: readonly Kind[];
  readonly hasWays: boolean;
  readonly add: (way: Way) => void;
}

function Add({ kinds, hasWays, add }: AddProps) {
  const known = new Map(kinds.map((kind) => [kind.name, kind]));
  const near = PERSONAL.filter((name) => known.get(name)?.isOff === false).slice(0, BUTTONS_MAX);
  // Twilio is offered twice: as a call and as an SMS.
  const offered = near.flatMap((kind): Way[] =>
    kind === "twilio" ? [{ kind, options: { call: "" } }, { kind }] : [{ kind }],
  );
  const others = kinds.filter(({ name }) => !near.includes(name) && !OTHERS.includes(name));
  // The first contact method is immediate. Additional ones default to a delay.
  const first = hasWays ? { after: "3m" } : {};
  return (
    <p class="go lonely">
      <span class="faint">Add contact method</span>
      {offered.map((way) => (
        <button
          key={wayWord(way) + way.kind}
          type="button"
          class="act"
          title={way.kind}
          onClick={() => add({ ...way, ...first })}
        >
          {wayTitle(way)}
        </button>
      ))}
      <select
        class="field"
        aria-label="Contact method kind"
        value=""
        onChange={({ currentTarget: { value } }) => value !== "" && add({ kind: value, ...first })}
      >
        <option value="">Select…</option>
        {others.map(({ name, isOff }) => (
          <option key={name} value={name}>
            {isOff ? `${name} (disabled)` : name}
          </option>
        ))}
      </select>
    </p>
  );
}
