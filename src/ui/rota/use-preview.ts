/** Requests a preview of a rota's shifts while the user edits it. */

import { useEffect, useState } from "preact/hooks";
import { post, type Refusal } from "../api/api.ts";
import { type RotaDefinition, type Turn, turnOf } from "../oncall/answers.ts";
import { beginOf, type Calendar, endOf } from "../oncall/calendar.ts";
import { type Refused, refusedOf } from "../oncall/forms/field-fault.tsx";

const REST_MS = 120;
/** A placeholder ID, so that a new rota can be previewed before it has one. */
export const UNNAMED = "-new-";

export interface Preview {
  /** The shifts of the last valid definition. */
  readonly turns: readonly Turn[] | undefined;
  /** The validation error of the current definition. */
  readonly refused: Refused | undefined;
}

const NOTHING: Preview = { turns: undefined, refused: undefined };

/** `isWanted` is false for read-only users, who are not allowed to request previews. */
export function usePreview(
  definition: RotaDefinition,
  calendar: Calendar,
  isWanted: boolean,
): Preview {
  const text = JSON.stringify({ ...definition, id: definition.id || UNNAMED });
  const [from, until] = [beginOf(calendar), endOf(calendar)];
  const [known, setKnown] = useState<Preview>();
  const isEmpty = definition.people.length === 0 || !isWanted;
  useEffect(() => {
    if (isEmpty) return undefined;
    const asking = new AbortController();
    const { signal } = asking;
    const query = `from=${new Date(from).toISOString()}&until=${new Date(until).toISOString()}`;
    const ask = async (): Promise<void> => {
      try {
        const answer = await post<{ readonly turns: readonly Parameters<typeof turnOf>[0][] }>(
          `/rotas/preview?${query}`,
          JSON.parse(text),
          signal,
        );
        const turns = answer.turns.map(turnOf);
        setKnown({ turns, refused: undefined });
      } catch (error) {
        if (signal.aborted) return;
        const refused = refusedOf((error as Refusal).message);
        setKnown((last) => ({ turns: last?.turns, refused }));
      }
    };
    const timer = setTimeout(() => void ask(), REST_MS);
    return () => {
      clearTimeout(timer);
      asking.abort();
    };
  }, [text, from, until, isEmpty]);
  return known === undefined || isEmpty ? NOTHING : known;
}
