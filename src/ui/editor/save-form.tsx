/**
 * The form that saves a task. It asks for the ID of a new task, and shows a diff for an existing
 * one.
 */

import { useRef, useState } from "preact/hooks";
import { isRuleFileText } from "#domain/languages/rule-file-text.ts";
import { type ApiError, call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useCanEdit } from "../api/user.ts";
import { Changes } from "../changes/diff.tsx";
import { ErrorMessage } from "../components/action-runner.tsx";
import { useInitialFocus, useRestoreFocus } from "../components/focus.ts";
import { InputField, RadioGroup } from "../components/form.tsx";
import { saveTaskForTeam } from "../teams/apply.ts";
import { TeamField } from "../teams/team-field.tsx";
import { differences, type SavedTask, saveRequest, type Written } from "./editing.ts";
import type { TeamChoice } from "./notification-fields.tsx";
import { NEW_FILE, saveRuleFile } from "./rule-file.ts";

const MEMBERS_MS = 10_000;

interface Props extends TeamChoice {
  readonly written: Written;
  /** The base version. Undefined for a new task. */
  readonly saved: SavedTask | undefined;
  readonly proposed: string;
  /** The script declares a dbrp, so the form does not need to ask for one. */
  readonly declaresDbrp: boolean;
  /** The dbrp of the backtest data, which is used as the default. */
  readonly source: string;
  /** A one-sentence summary of the backtest. */
  readonly summary: string;
  readonly onSaved: (task: SavedTask) => void;
  /** Called instead of `onSaved` for a rule file, with the ID of one of its tasks. */
  readonly onRulesSaved: (id: string) => void;
  /** Called if the save is rejected because someone else changed the task. */
  readonly onConflict: () => void;
  readonly onClose: () => void;
}

export function SaveForm(props: Props) {
  const {
    written,
    team,
    saved,
    declaresDbrp: isPlaced,
    summary: verdict,
    onSaved,
    onConflict,
    onClose,
  } = props;
  const isRuleFile = isRuleFileText(written.text);
  const [id, setId] = useState(
    isRuleFile ? (saved?.ruleFile?.name ?? NEW_FILE) : (saved?.id ?? props.proposed),
  );
  const [source, setSource] = useState(props.source);
  // Until the user chooses, the checkbox follows the base version, which can change meanwhile.
  const [runs = saved === undefined || isRuleFile || saved.status === "enabled", setRuns] =
    useState<boolean>();
  const [isShared, setShared] = useState(saved === undefined || saved.cluster === true);
  const [errorText, setErrorText] = useState("");
  const form = useRef<HTMLFormElement>(null);
  useRestoreFocus();
  const cluster = usePolled("cluster", (signal) => call("GET /cluster", { signal }), MEMBERS_MS);
  const canEditAll = useCanEdit();
  const isDirect = team === "" || (canEditAll && saved !== undefined);
  // Rules and the tasks of a team always run on the cluster.
  const hasOthers = team === "" && !isRuleFile && (cluster.data?.members.length ?? 1) > 1;
  // Focus the ID field or the submit button, so that Ctrl+S can be followed by Enter.
  useInitialFocus(() => form.current?.querySelector<HTMLElement>("input.field, .primary"));
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    const choices = {
      id,
      runs,
      source: isPlaced ? "" : source,
      isShared: hasOthers ? isShared : undefined,
    };
    const request = saveRequest(saved, written, choices);
    try {
      if (isRuleFile)
        return props.onRulesSaved(
          await saveRuleFile(written.text, saved, { name: id, team, runs }),
        );
      const key = saved === undefined ? "POST /tasks" : "PATCH /tasks/:id";
      const { modified, status, dbrps, cluster } = await (isDirect
        ? call(key, request)
        : saveTaskForTeam(team, id, request.body, saved?.modified));
      // The response contains the reformatted script, so keep the text as it was typed.
      const known = { modified, status, dbrps, ...(cluster === undefined ? {} : { cluster }) };
      const { text: script, vars } = written;
      onSaved({ id, "template-id": saved?.["template-id"] ?? "", script, vars, ...known });
    } catch (error) {
      const { status, message } = error as ApiError;
      const isConflict = (status === 409 || status === 412) && saved !== undefined;
      if (isConflict) onConflict();
      setErrorText(
        isConflict ? "Not saved: someone else changed this rule. See the conflict above." : message,
      );
    }
  };
  return (
    <form
      ref={form}
      class="save"
      aria-label="Save"
      onSubmit={save}
      onKeyDown={({ key }) => key === "Escape" && onClose()}
    >
      {saved === undefined ? (
        <InputField
          label={<span>{isRuleFile ? "Rule file" : "Rule ID"}</span>}
          required
          value={id}
          onChange={setId}
        />
      ) : (
        <Changes lines={differences(saved, written)} />
      )}
      {saved === undefined && <TeamField team={team} onChange={props.setTeam} />}
      {saved === undefined && !isPlaced && !isRuleFile && (
        <InputField
          label={<span>Database and retention policy</span>}
          required
          pattern=".+\..+"
          title="telegraf.autogen"
          value={source}
          onChange={setSource}
        />
      )}
      {hasOthers && saved?.cluster !== true && <Members isShared={isShared} onChange={setShared} />}
      <p class="aside">{verdict}</p>
      <ErrorMessage text={errorText} />
      <div class="go">
        {(saved === undefined || !isRuleFile) && (
          <label class="check">
            <input type="checkbox" checked={runs} onChange={() => setRuns(!runs)} />
            Enabled
          </label>
        )}
        <button type="submit" class="primary">
          {saved === undefined ? "Create rule" : "Save changes"}
        </button>
        <button type="button" class="act" onClick={onClose}>
          Cancel
        </button>
      </div>
    </form>
  );
}

const MEMBERS = [
  [true, "Cluster", "Other members take over if one goes down."],
  [false, "This member only", "The rule stops if this member goes down."],
] as const;

/** Chooses between a cluster task and a task that runs only on this member. */
function Members(props: { isShared: boolean; onChange: (isShared: boolean) => void }) {
  return (
    <RadioGroup legend="Run on" options={MEMBERS} value={props.isShared} onChange={props.onChange}>
      <small>{MEMBERS.find(([value]) => value === props.isShared)?.[2]}</small>
    </RadioGroup>
  );
}
