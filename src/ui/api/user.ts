/** The person who looks at the pages, for the parts that sign what people do. */

import { createContext } from "preact";
import { useContext, useState } from "preact/hooks";
import type { Session } from "./answers.ts";

export const CurrentUser = createContext<Session | undefined>(undefined);

/** The name that somebody has signed in with; empty where the server wants none. */
export function useUserName(): string {
  const user = useContext(CurrentUser);
  return user?.authentication === true ? user.name : "";
}

/** May the person who looks change people and rotas, and most else? Other people see no buttons for it. */
export function useMayChange(): boolean {
  const user = useContext(CurrentUser);
  if (user === undefined || !user.authentication || user.type === "admin") return true;
  return user.permissions.some((permission) => permission === "api" || permission === "all");
}

/** The person who uses this browser, where the server asks nobody. */
const NAME_KEY = "kapacitor-author";

export interface OwnName {
  /** Empty as long as nobody has said it. */
  readonly name: string;
  readonly remember: (name: string) => void;
}

/** The name under which somebody acts: that of the session, or what was typed in this browser once. */
export function useOwnName(): OwnName {
  const user = useUserName();
  const [typed, setTyped] = useState(() => localStorage.getItem(NAME_KEY) ?? "");
  return {
    name: user || typed,
    remember(name) {
      localStorage.setItem(NAME_KEY, name.trim());
      setTyped(name.trim());
    },
  };
}
