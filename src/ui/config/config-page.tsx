/** The Configuration page. Overrides are listed first, and can be reset. */

import { useEffect } from "preact/hooks";
import { shellWord } from "#lib/formats/shell-word.ts";
import { usePolled } from "../api/polled.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { many } from "../components/format.ts";
import { Command } from "../components/level-icon.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import type { Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { changePlace } from "../components/use-route.ts";
import { type Element, isChanged, load, type Reset, reset, resetOf, shown } from "./section.ts";

const EVERY_MS = 10_000;

export function ConfigPage({ place }: { place: Place }) {
  const polled = usePolled("config", load, EVERY_MS);
  const { data, again } = polled;
  const filter = place.query.get("q") ?? "";
  const { problem, attempt } = useAttempts(again);
  useEffect(() => {
    setTitle("Configuration");
  }, []);
  if (data === undefined)
    return <Asking what="the configuration" refusal={polled.refusal} right="config_api" />;
  const changed = data.filter(isChanged);
  const wanted = filter.trim().toLowerCase();
  const found = data.filter(
    ({ section, name, options }) =>
      `${section} ${name}`.toLowerCase().includes(wanted) ||
      (wanted !== "" && Object.keys(options).some((option) => option.includes(wanted))),
  );
  const takeBack = (what: string, one: Reset): void =>
    void attempt(`Could not reset ${what}`, () => reset(one));
  const parts = [
    ["Enabled", found.filter(({ isOn }) => isOn)],
    ["Disabled", found.filter(({ isOn }) => !isOn)],
  ] as const;
  return (
    <section class="now">
      <Stale polled={polled} />
      <div class="heading">
        <h1>Configuration</h1>
        <p class="aside">
          {changed.length === 0
            ? "No overrides"
            : `${many(changed.length, "section")} overridden through the API`}
        </p>
      </div>
      <Problem text={problem} />
      {changed.length > 0 && (
        <>
          <ol class="lines overrides">
            {changed.map((one) => (
              <Changes key={titleOf(one)} one={one} onReset={takeBack} />
            ))}
          </ol>
          <p class="aside settings-search">To reset the first override with the CLI:</p>
          <FirstCommand one={changed[0]} />
        </>
      )}
      <label class="search settings-search">
        <span class="unseen">Search sections and options</span>
        <input
          class="field"
          value={filter}
          placeholder="Search sections and options"
          spellcheck={false}
          onInput={({ currentTarget }) => changePlace(place, { q: currentTarget.value })}
        />
      </label>
      {found.length === 0 && <p class="none">No sections or options match your search.</p>}
      {parts.map(
        ([title, elements]) =>
          elements.length > 0 && (
            <section key={title} class={title === "Disabled" ? "pale" : ""}>
              <h2 class="part">
                {title} <span class="faint">{elements.length}</span>
              </h2>
              {elements.map((one) => (
                <Table key={titleOf(one)} one={one} />
              ))}
            </section>
          ),
      )}
      <p class="aside in-shell">
        CLI: <code>kapacitor config</code>. You can override these sections while Kapacitor is
        running. Other sections are read only at startup. To see them, run{" "}
        <code>kapacitord config</code>
      </p>
    </section>
  );
}

const titleOf = ({ section, name }: Element): string =>
  name === "" ? section : `${section} ${name}`;

interface ChangesProps {
  readonly one: Element;
  readonly onReset: (what: string, reset: Reset) => void;
}

function Changes({ one, onReset }: ChangesProps) {
  const title = titleOf(one);
  if (one.isAdded) {
    return (
      <li>
        <b>
          <Name>{title}</Name>
        </b>
        <span class="aside">Added through the API</span>
        <Sure does="Remove" what={title} onSure={() => onReset(title, resetOf(one, ""))} />
      </li>
    );
  }
  return (
    <>
      {Object.entries(one.file).map(([option, before]) => {
        const isSecret = one.redacted.includes(option);
        const what = `${title} ${option}`;
        return (
          <li key={option}>
            <b>
              <Name>{what}</Name>
            </b>
            <div>
              <Name>{shown(one.options[option], isSecret)}</Name>
              <small>
                File value: <Name>{shown(before, isSecret)}</Name>
              </small>
            </div>
            <Sure does="Reset" what={what} onSure={() => onReset(what, resetOf(one, option))} />
          </li>
        );
      })}
    </>
  );
}

/** Shows the CLI command that resets the first override. */
function FirstCommand({ one }: { one: Element | undefined }) {
  if (one === undefined) return null;
  const place = one.name === "" ? one.section : `${one.section}/${one.name}`;
  const option = Object.keys(one.file)[0] ?? "";
  const words = ["kapacitor", "config", "reset", place, ...(option === "" ? [] : [option])];
  return <Command text={words.map(shellWord).join(" ")} />;
}

function Table({ one }: { one: Element }) {
  return (
    <details class="settings">
      <summary>
        <Name>{titleOf(one)}</Name>
        {isChanged(one) && <span class="faint"> overridden</span>}
      </summary>
      <dl class="facts">
        {Object.entries(one.options).map(([option, value]) => (
          <>
            <dt>{visible(option)}</dt>
            <dd class={Object.hasOwn(one.file, option) ? "overridden" : ""}>
              <Name>{shown(value, one.redacted.includes(option))}</Name>
              {Object.hasOwn(one.file, option) && <span class="faint"> (overridden)</span>}
            </dd>
          </>
        ))}
      </dl>
    </details>
  );
}
