/** Shows matchers in the syntax in which users type them. */

import type { Matcher } from "../api/answers.ts";
import { Name } from "../components/name.tsx";
import { matcherWord } from "./draft.ts";

export function MatcherWords({ matchers }: { readonly matchers: readonly Matcher[] }) {
  return (
    <>
      {matchers.map((matcher) => (
        <Name key={matcherWord(matcher)} class="word">
          {matcherWord(matcher)}
        </Name>
      ))}
    </>
  );
}
