/** The form for a threshold rule. It writes a Prometheus rule file where it can, and else a script. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { Measurement } from "#api/scripts.ts";
import {
  type FormValues,
  INITIAL_VALUES,
  numericFields,
  withField,
  withMeasurement,
} from "#rules/threshold/form.ts";
import { parseFilter } from "#rules/threshold/tag-filter.ts";
import { EACH_SERIES, type MissingData } from "#rules/threshold/to-script.ts";
import { type ApiError, call } from "../api/api.ts";
import { useDebounced } from "../api/debounced.ts";
import { ErrorMessage } from "../components/action-runner.tsx";
import { escapeHidden } from "../components/name.tsx";
import { useKept } from "../components/use-kept.ts";
import { TextField } from "../routes/fields.tsx";
import { RULES_TOPIC } from "../routes/use-routed-topics.ts";
import { FieldPreview } from "./field-preview.tsx";
import { type Draft, draftOf, idOf, isRule, written } from "./form/draft.ts";
import { ANY_RESULT } from "./form/filled-form.ts";
import type { OpenedForm } from "./form/opened-form.ts";
import { useSummaryPreview } from "./form/summary-preview.tsx";
import { type TeamChoice, useNotificationFields } from "./notification-fields.tsx";
import { PromqlField } from "./script/promql-field.tsx";
import { ScriptAdvisories } from "./script-advisories.tsx";
import { ScriptRecipients } from "./script-recipients.tsx";
import { type Lookup, lookUpMetrics, useMetrics } from "./use-metrics.ts";

async function sources(): Promise<readonly Measurement[]> {
  const { measurements } = await call("GET /measurements");
  return measurements.filter(({ db }) => db !== "_internal" && db !== "_kapacitor");
}

/** A field name in a lambda cannot end with a backslash. */
const NAMED = String.raw`.*[^\\]`;

const MISSING_DATA: readonly (readonly [MissingData, string])[] = [
  ["keep", "Keep the level"],
  ["fire", "Fire"],
  ["resolve", "Resolve"],
];

const COMPARED = [
  ["value", "Value"],
  ["rate", "Rate per second"],
] as const;

type TextValue = "measurement" | "field" | "limit" | "minutes" | "tag" | "except" | "filter";

interface Props extends TeamChoice {
  /** The rule in the editor, unless the form creates one. */
  readonly opened: OpenedForm | undefined;
  readonly onWrite: (text: string, id: string) => void;
  readonly onCancel: () => void;
}

export function StarterWizard({ opened, onWrite, onCancel, ...choice }: Props) {
  const key = (part: string) => (opened ? undefined : `rule form ${part}`);
  const [values, setValues, forgetValues] = useKept(
    key("values"),
    opened?.form.values ?? INITIAL_VALUES,
  );
  const [isProm, setProm, forgetProm] = useKept(key("source"), opened?.form.isProm ?? false);
  const [name, setName, forgetName] = useKept(key("name"), opened?.form.name ?? "");
  const isTouched = useRef(values !== INITIAL_VALUES);
  const metric = useMetrics(isProm ? values.measurement : undefined);
  const change = (changes: Partial<FormValues>): void => {
    isTouched.current = true;
    setValues((before) => ({ ...before, ...changes }));
  };
  const choose = (measurement: string, all: readonly Measurement[]): void => {
    const seen = all.find((one) => one.measurement === measurement);
    setValues((before) => withMeasurement(before, measurement, seen));
  };
  const known = useKnown((found) => {
    const first = found.find((one) => numericFields(one).length > 0);
    if (first !== undefined && !isTouched.current) choose(first.measurement, found);
  });
  const field = (name: TextValue, label: string, more: object = {}) => (
    <label class={name === "except" || name === "filter" ? "wide" : undefined}>
      <span>{label}</span>
      <input
        class="field"
        value={values[name]}
        spellcheck={false}
        onInput={({ currentTarget: { value } }) => {
          isTouched.current = true;
          if (name === "measurement") choose(value, known);
          else if (name === "field") setValues((before) => withField(before, value));
          else change({ [name]: value });
        }}
        {...more}
      />
    </label>
  );
  const from = known.find((one) => one.measurement === values.measurement);
  const notification = useNotificationFields(
    choice,
    isProm ? RULES_TOPIC : values.measurement,
    opened,
  );
  const form = { isProm, values, name: name.trim(), notification: notification.typed };
  const draftWith = (found: Lookup): Draft =>
    draftOf(form, { opened, metric: found, seen: from, optionsFor: notification.optionsFor });
  const [writeError, setWriteError] = useState("");
  const finish = (): void => {
    for (const forget of [forgetValues, forgetProm, forgetName, notification.forget]) forget();
  };
  const write = async (event: Event): Promise<void> => {
    event.preventDefault();
    const draft = draftWith(isProm ? await lookUpMetrics(values.measurement) : metric);
    try {
      const { id, text } = await written(draft);
      finish();
      onWrite(text, id);
    } catch (error) {
      setWriteError((error as ApiError).message);
    }
  };
  const formError = (isProm ? "" : parseFilter(values.filter).errorText) || notification.errorText;
  const isComplete = values.measurement !== "" && !values.field.endsWith("\\") && formError === "";
  const draft = isComplete ? draftWith(metric) : undefined;
  const isScript = !isRule(form, opened, metric);
  const database = opened?.source?.database ?? metric.database;
  const summary = useSummaryPreview({ form, database, isScript });
  const errorText = formError || summary.errorText;
  const ofRule = useDebounced(draft && "rule" in draft ? draft : undefined, written).data;
  const task = draft && "script" in draft ? draft : ofRule;
  const number = { type: "number", step: "any", required: true };
  return (
    <form class="starter-wizard" onSubmit={write}>
      <h2>{opened ? "Edit the rule" : "Create a threshold rule"}</h2>
      {!opened && (
        <p class="aside">Fill in this form, or write a script or a Prometheus rule file below.</p>
      )}
      {!opened && (
        <fieldset class="choice">
          <legend>Data source</legend>
          {[false, true].map((one) => (
            <label key={String(one)}>
              <input
                type="radio"
                name="source"
                checked={isProm === one}
                onChange={() => {
                  setProm(one);
                  const missingData = one ? "resolve" : "keep";
                  change({ measurement: "", tag: EACH_SERIES, direction: "above", missingData });
                  const [first] = known;
                  if (!one && first !== undefined) choose(first.measurement, known);
                }}
              />
              <span>{one ? "Prometheus metrics" : "Incoming points"}</span>
            </label>
          ))}
        </fieldset>
      )}
      {isProm && (
        <PromqlField
          initial={values.measurement}
          onChange={(measurement) => setValues((before) => ({ ...before, measurement }))}
        />
      )}
      <p class="failure name-warning" role="status">
        {escapeHidden(metric.problem)}
      </p>
      <div class="sentence">
        {!isProm && field("measurement", "Measurement", { required: true, list: "measurements" })}
        {!isProm &&
          field("field", "Field", {
            required: true,
            list: "fields",
            pattern: NAMED,
            title: "In TICKscript, a field name cannot end with a backslash.",
          })}
        {!isProm && (
          <Select
            label="Compare"
            options={COMPARED}
            value={values.isRate ? "rate" : "value"}
            onChange={(compared) => change({ isRate: compared === "rate" })}
          />
        )}
        <fieldset class="choice">
          <legend>Condition</legend>
          {["above", "below", ...(isProm ? [ANY_RESULT] : [])].map((direction) => (
            <label key={direction}>
              <input
                type="radio"
                name="way"
                checked={values.direction === direction}
                onChange={() => change({ direction })}
              />
              <span>{direction}</span>
            </label>
          ))}
        </fieldset>
        {values.direction !== ANY_RESULT && field("limit", "Threshold", number)}
        {field("minutes", "For (minutes)", { ...number, min: 0 })}
      </div>
      <div class="sentence">
        {!isProm && field("filter", "Only series with", { placeholder: "host=~db.* env=prod" })}
        {field("tag", "Group by", {
          placeholder: "no grouping",
          title:
            "* raises one alert per series. A tag name raises one alert per value of that tag.",
          list: "tags",
        })}
        {!isProm &&
          values.tag === EACH_SERIES &&
          field("except", "Except these tags", {
            placeholder: "none",
            title: "Tags that change when the series fails or recovers, separated by commas.",
          })}
        {!isScript && (
          <TextField
            label="Alert name"
            isWide
            value={name}
            placeholder={idOf(metric.name)}
            required={opened !== undefined}
            onChange={setName}
          />
        )}
        {values.direction !== ANY_RESULT && !opened?.rule && (
          <Select
            label="If data is missing"
            options={MISSING_DATA}
            value={values.missingData}
            onChange={(missingData) => change({ missingData })}
          />
        )}
      </div>
      {!isProm && from?.fields[values.field] && <FieldPreview values={values} />}
      {notification.fields}
      {summary.preview}
      {isProm && isScript && !opened && (
        <p class="aside">
          This rule becomes a script, because a rule file cannot name a receiver or another
          Prometheus server, and resolves when data is missing.
        </p>
      )}
      <ErrorMessage text={errorText || writeError} />
      <p class="form-actions">
        <button
          type="submit"
          class="primary"
          disabled={values.measurement === "" || errorText !== ""}
        >
          {opened ? "Update rule" : isScript ? "Generate script" : "Generate rule"}
        </button>
        {opened && (
          <button type="button" class="act" onClick={onCancel}>
            Cancel
          </button>
        )}
      </p>
      <ScriptAdvisories
        request={task && !isProm && values.field !== "" ? { script: task.script } : undefined}
      />
      {task && <ScriptRecipients id={task.id} script={task.script} team={choice.team} />}
      <Suggestions id="measurements" names={known.map(({ measurement }) => measurement)} />
      <Suggestions id="fields" names={from === undefined ? [] : numericFields(from)} />
      <Suggestions
        id="tags"
        names={[EACH_SERIES, ...(isProm ? metric.labels : (from?.tags ?? []))]}
      />
    </form>
  );
}

interface SelectProps<T> {
  readonly label: string;
  readonly options: readonly (readonly [value: T, text: string])[];
  readonly value: T;
  readonly onChange: (value: T) => void;
}

function Select<T extends string>({ label, options, value, onChange }: SelectProps<T>) {
  return (
    <label>
      <span>{label}</span>
      <select
        class="field"
        value={value}
        onChange={({ currentTarget }) => onChange(currentTarget.value as T)}
      >
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Loads the measurements once. */
function useKnown(onFound: (found: readonly Measurement[]) => void) {
  const [known, setKnown] = useState<readonly Measurement[]>([]);
  useEffect(() => {
    sources().then(
      (found) => {
        setKnown(found);
        onFound(found);
      },
      () => {},
    );
  }, []);
  return known;
}

function Suggestions({ id, names }: { id: string; names: readonly string[] }) {
  return (
    <datalist id={id}>
      {[...new Set(names)].map((name) => (
        <option key={name} value={name} />
      ))}
    </datalist>
  );
}
