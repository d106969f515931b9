/** Pages a person by hand. */

import { useState } from "preact/hooks";
import type { Person } from "#api/oncall.ts";
import { call } from "../api/api.ts";
import { useOwnName } from "../api/user.ts";
import { ErrorMessage, useActionRunner } from "../components/action-runner.tsx";
import { escapeHidden } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";

export function PageForm({ person }: { person: Person }) {
  const [message, setMessage] = useState("");
  const [isSending, setSending] = useState(false);
  const [sent, setSent] = useState<{ readonly topic: string; readonly event: string }>();
  const { name: user } = useOwnName();
  const { errorText, runAction } = useActionRunner(() => {});
  const name = escapeHidden(person.name);
  const send = async (): Promise<void> => {
    setSending(true);
    await runAction(`Could not page ${name}`, async () => {
      setSent(await call("POST /oncall/pages", { body: { person: person.id, message, user } }));
      setMessage("");
    });
    setSending(false);
  };
  return (
    <form
      class="narrow"
      onSubmit={(event) => {
        event.preventDefault();
        void send();
      }}
    >
      <h2 class="part">Page now</h2>
      <ErrorMessage text={errorText} />
      <p class="go lonely">
        <label>
          Message{" "}
          <input
            class="field"
            value={message}
            required
            onInput={({ currentTarget }) => setMessage(currentTarget.value)}
          />
        </label>
        <button type="submit" class="act" disabled={isSending}>
          Page {name}
        </button>
        {sent !== undefined && (
          <span role="status">
            {name} is being paged.{" "}
            <a class="link" href={linkTo("event", { topic: sent.topic, id: sent.event })}>
              View alert
            </a>
          </span>
        )}
      </p>
    </form>
  );
}
