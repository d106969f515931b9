/** The Users page, for administrators. */

import { useEffect, useState } from "preact/hooks";
import { get, part, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { many } from "../components/format.ts";
import { Asking, Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import { setTitle } from "../components/title.ts";
import { Windowed } from "../components/windowed.tsx";
import { type ApiUser, rightsOf } from "./user.ts";
import { UserForm } from "./user-form.tsx";

const EVERY_MS = 10_000;

const load = async (signal: AbortSignal): Promise<readonly ApiUser[]> =>
  (await get<{ readonly users: readonly ApiUser[] }>("/users?limit=-1", signal)).users;

/** `self` is the signed-in username. */
export function UsersPage({ self }: { self: string }) {
  const polled = usePolled("users", load, EVERY_MS);
  const { data: users, again } = polled;
  const [isMaking, setMaking] = useState(false);
  const { problem, attempt } = useAttempts(again);
  useEffect(() => {
    setTitle("Users");
  }, []);
  if (users === undefined) return <Asking what="users" refusal={polled.refusal} right="api" />;
  return (
    <section class="now">
      <Stale polled={polled} />
      <div class="heading">
        <h1>Users</h1>
        <p class="aside">{many(users.length, "user")}</p>
        {!isMaking && (
          <button type="button" class="primary" onClick={() => setMaking(true)}>
            New user
          </button>
        )}
      </div>
      <Problem text={problem} />
      {isMaking && (
        <UserForm
          onCancel={() => setMaking(false)}
          onDone={() => {
            setMaking(false);
            again();
          }}
        />
      )}
      <Windowed items={users} class="lines users">
        {(user) => (
          <UserLine
            key={user.name}
            {...{ user, again, isSelf: user.name === self }}
            onRemove={() =>
              attempt(`Could not remove ${user.name}`, () => remove(`/users/${part(user.name)}`))
            }
          />
        )}
      </Windowed>
      <p class="aside in-shell">
        CLI: <code>kapacitor user list</code>, <code>kapacitor user remove NAME</code>
      </p>
    </section>
  );
}

interface LineProps {
  readonly user: ApiUser;
  readonly isSelf: boolean;
  readonly again: () => void;
  readonly onRemove: () => void;
}

function UserLine({ user, isSelf, again, onRemove }: LineProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <div>
        <b>
          <Name>{user.name}</Name>
        </b>
        {isSelf && <span class="aside"> (you)</span>}
      </div>
      <span class="aside">{visible(rightsOf(user))}</span>
      <span class="go">
        <button type="button" class="act" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Edit<span class="unseen"> {visible(user.name)}</span>
        </button>
        {!isSelf && <Sure does="Remove" what={user.name} onSure={onRemove} />}
      </span>
      {isOpen && (
        <UserForm
          user={user}
          onCancel={() => setOpen(false)}
          onDone={() => {
            setOpen(false);
            again();
          }}
        />
      )}
    </li>
  );
}
