/** The person who uses this browser, among the people who can be on call. */

import { useOwnName, useUserName } from "../api/user.ts";
import { visible } from "../components/name.tsx";
import { type Person, personCalled } from "./answers.ts";

export interface Self {
  /** As somebody has signed in, or said; empty: not known. */
  readonly name: string;
  readonly person: Person | undefined;
  /** Absent where somebody has signed in. */
  readonly say: ((name: string) => void) | undefined;
}

export function useSelf(people: readonly Person[]): Self {
  const { name, remember } = useOwnName();
  const isSignedIn = useUserName() !== "";
  return { name, person: personCalled(people, name), say: isSignedIn ? undefined : remember };
}

/** Asks once; the browser remembers it. */
export function WhoAmI({ self, people }: { self: Self; people: readonly Person[] }) {
  const { say } = self;
  if (say === undefined || people.length === 0) return null;
  const choose = (id: string): void => {
    const chosen = people.find((one) => one.id === id);
    // Alerts and silences show this name, too.
    const isClear = people.filter(({ name }) => name === chosen?.name).length === 1;
    say(isClear ? (chosen?.name ?? id) : id);
  };
  return (
    <label class="who-am-i">
      Your name{" "}
      <select class="field" value="" onChange={({ currentTarget }) => choose(currentTarget.value)}>
        <option value="">Select…</option>
        {people.map(({ id, name }) => (
          <option key={id} value={id}>
            {visible(name)}
          </option>
        ))}
      </select>
    </label>
  );
}
