/** A receiver with its integrations, and the result of its test. */

import type { FileIntegration, RouteEdit, RouteFile } from "#api/route-editor.ts";
import { formatTargets } from "#domain/escalation-steps.ts";
import { useCanEdit } from "../api/user.ts";
import { escapeHidden, Name } from "../components/name.tsx";
import { useTest } from "../receivers/use-test.tsx";
import { EditForm } from "./edit-form.tsx";
import { ReceiverForm } from "./receiver-form.tsx";
import { RouteForm } from "./route-form.tsx";
import { type Editor, OpenButton } from "./use-editor.tsx";

interface Props {
  readonly receiver: RouteFile["receivers"][number];
  readonly editor: Editor;
  readonly rotas: readonly string[];
}

export function ReceiverLine({ receiver: { name, used, integrations }, editor, rotas }: Props) {
  const { session } = editor;
  const { team, file } = session;
  const canTest = useCanEdit(team) && integrations.length > 0;
  const [result, test] = useTest({ team, name });
  const own = { editor, at: `receiver ${name}`, target: name };
  const removal = (title: string, edit: RouteEdit) => (
    <EditForm
      {...{ session, title }}
      edit={{ ...edit, receiver: name }}
      previewed={used ? { ...edit, receiver: name } : undefined}
      verb="Delete"
    />
  );
  const line = (integration: FileIntegration) => {
    const { index, type, values } = integration;
    const form = file.forms.find((one) => one.type === type);
    const text = [
      form?.title ?? type,
      values["rota"],
      values["steps"] && formatTargets({ steps: JSON.parse(values["steps"]) }),
      values["channel"],
      values["to"],
      values["topic"],
    ]
      .filter(Boolean)
      .join(" ");
    const target = `${text} of ${name}`;
    return (
      <p class="go" key={type + index}>
        <span class="pale">
          <Name>{text}</Name>
        </span>
        {form && (
          <OpenButton {...own} target={target} text="Edit">
            <ReceiverForm {...{ session, rotas, integration }} receiver={name} />
          </OpenButton>
        )}
        {integrations.length > 1 && (
          <OpenButton {...own} target={target} text="Delete">
            {removal(`Delete ${target}?`, { action: "delete-integration", type, index })}
          </OpenButton>
        )}
      </p>
    );
  };
  return (
    <li>
      <div>
        <b>
          <Name>{name}</Name>
        </b>
        {!used && <small>No route uses this receiver.</small>}
        {integrations.length === 0 ? (
          <p class="pale">Discards its alerts</p>
        ) : (
          integrations.map(line)
        )}
        {result}
      </div>
      <span class="go">
        {!used && (
          <OpenButton {...own} text="Add route">
            <RouteForm session={session} receiver={name} />
          </OpenButton>
        )}
        {!used && (
          <OpenButton {...own} text="Delete">
            {removal(`Delete ${name}?`, { action: "delete-receiver" })}
          </OpenButton>
        )}
        <OpenButton {...own} text="Add integration">
          <ReceiverForm {...{ session, rotas }} receiver={name} />
        </OpenButton>
        {canTest && (
          <button type="button" class="act" onClick={test}>
            Send test<span class="unseen"> to {escapeHidden(name)}</span>
          </button>
        )}
      </span>
      {editor.formAt(own.at)}
    </li>
  );
}
