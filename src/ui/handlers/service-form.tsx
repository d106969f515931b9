/** The form that configures a service on all members and sends a test. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { Refusal } from "../api/api.ts";
import { useFirstFocus, useFocusBack } from "../components/focus-back.ts";
import { Sign } from "../components/level-icon.tsx";
import { visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import type { Element } from "../config/section.ts";
import { optionText, typeLabel } from "./kinds.ts";
import {
  isRare,
  loadService,
  type NotTaken,
  type Setting,
  saveService,
  settingsOf,
  tryService,
} from "./service.ts";

interface Props {
  readonly name: string;
  readonly onClose: () => void;
}

/** The result of saving. */
interface Saved {
  readonly failed: readonly NotTaken[];
  /** The test's error. Empty on success, and undefined while the test is running. */
  readonly test?: string;
}

export function ServiceForm({ name, onClose }: Props) {
  useFocusBack();
  const [element, setElement] = useState<Element>();
  const [typed, setTyped] = useState<ReadonlyMap<Setting, string>>(new Map());
  const [problem, setProblem] = useState("");
  const [saved, setSaved] = useState<Saved>();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    loadService(name).then(setElement, ({ message }: Error) => setProblem(message));
  }, [name]);
  useFirstFocus(() => form.current?.querySelector<HTMLElement>(".options input"), [element]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (element === undefined) return;
    setProblem("");
    setSaved(undefined);
    try {
      const failed = await saveService(element, typed);
      setSaved({ failed });
      setSaved({ failed, test: await tryService(name) });
    } catch (error) {
      setProblem((error as Refusal).message);
    }
  };
  const settings = element === undefined ? [] : settingsOf(element);
  const fields = (some: readonly Setting[]) => (
    <div class="options">
      {some.map((setting) => (
        <SettingField
          key={setting.name}
          setting={setting}
          typed={typedFor(typed, setting)}
          onType={(text) => setTyped(new Map([...withoutNamed(typed, setting), [setting, text]]))}
        />
      ))}
    </div>
  );
  return (
    <form
      class="silence handler"
      ref={form}
      onSubmit={submit}
      onKeyDown={({ key }) => key === "Escape" && onClose()}
    >
      <p class="covers">
        <b>{visible(name)}</b> settings apply to all handlers of this kind, on all members.{" "}
        <a href={`docs/configuration.md#${encodeURIComponent(name)}`}>Documentation</a>
      </p>
      {fields(settings.filter((one) => !isRare(one)))}
      {settings.some(isRare) && (
        <details class="covers">
          <summary>Advanced options</summary>
          {fields(settings.filter(isRare))}
        </details>
      )}
      {problem !== "" && (
        <p class="covers refused" role="alert">
          Could not save the settings: {visible(problem)}
        </p>
      )}
      {saved !== undefined && <Outcome name={name} {...saved} />}
      <div class="go">
        <button type="submit" class="primary" disabled={element === undefined}>
          Save and test
        </button>
        <button type="button" class="link" onClick={onClose}>
          Close
        </button>
        <code>{visible(`kapacitor config set -everywhere ${name} enabled=true …`)}</code>
      </div>
    </form>
  );
}

const typedFor = (typed: ReadonlyMap<Setting, string>, { name }: Setting): string | undefined =>
  [...typed].find(([one]) => one.name === name)?.[1];

const withoutNamed = (typed: ReadonlyMap<Setting, string>, { name }: Setting) =>
  [...typed].filter(([one]) => one.name !== name);

function Outcome({ name, failed, test }: Saved & { readonly name: string }) {
  return (
    <div class="covers" role="status">
      {failed.length === 0 && (
        <p class="state-word told">
          <Sign name="told" /> Saved on all members.
        </p>
      )}
      {failed.map(({ member, error }) => (
        <p key={member} class="fault">
          <Sign name="refused" />
          <span>
            <strong>Not saved on {visible(member)}:</strong> {visible(error)}
          </span>
        </p>
      ))}
      {test === undefined && <p class="aside">Sending test…</p>}
      {test === "" && (
        <p class="state-word told">
          <Sign name="told" /> Test notification sent.{" "}
          <a class="link" href={linkTo("handlers", { topic: "" })}>
            Add handler
          </a>
        </p>
      )}
      {test !== undefined && test !== "" && (
        <p class="fault">
          <Sign name="refused" />
          <span>
            <strong>Test of {visible(name)} failed:</strong> {visible(test)}
          </span>
        </p>
      )}
    </div>
  );
}

interface FieldProps {
  readonly setting: Setting;
  /** Undefined until the user edits the field. */
  readonly typed: string | undefined;
  readonly onType: (text: string) => void;
}

function SettingField({ setting, typed, onType }: FieldProps) {
  const { name, takes, isSecret, value } = setting;
  const id = `setting-${name}`;
  const now = isSecret ? "" : optionText(value);
  return (
    <div>
      <label for={id}>
        <code>{name}</code> {takes !== "text" && <small>{typeLabel(takes)}</small>}
      </label>
      {takes === "true or false" ? (
        <select
          id={id}
          class="field"
          value={typed ?? now}
          onChange={({ currentTarget }) => onType(currentTarget.value)}
        >
          <option value="true">true</option>
          <option value="false">false</option>
        </select>
      ) : (
        <input
          id={id}
          class="field"
          {...(isSecret ? { type: "password" as const } : {})}
          value={typed ?? now}
          placeholder={isSecret ? (value === true ? "configured" : "not set") : ""}
          autoComplete={isSecret ? "new-password" : "off"}
          spellcheck={false}
          onInput={({ currentTarget }) => onType(currentTarget.value)}
        />
      )}
    </div>
  );
}
