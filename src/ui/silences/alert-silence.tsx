/** The form that silences an alert, with matchers chosen from its topic, ID, tags and level. */

import { useState } from "preact/hooks";
import { formatLevelCounts } from "#api/level-counts.ts";
import type { Matcher } from "#api/silences.ts";
import { isSameMatcher } from "#matchers/matcher.ts";
import { formatMatcher } from "#matchers/syntax.ts";
import type { Alert } from "../alerts/alert.ts";
import { pluralize } from "../components/format.ts";
import { StatusIcon } from "../components/level-icon.tsx";
import { Name } from "../components/name.tsx";
import { useShowsTopics } from "../layout/topic-usage.ts";
import { matcherNames, matchersOf } from "./draft.ts";
import { matcherText } from "./matcher-list.tsx";
import { SilenceForm } from "./silence-form.tsx";
import { useMatchCount } from "./use-match-count.ts";
import { useScope } from "./use-scope.ts";

interface Props {
  readonly alert: Alert;
  readonly chosen: ReadonlySet<string>;
  readonly choose: (chosen: ReadonlySet<string>) => void;
  readonly onDone: () => void;
  readonly onCancel: () => void;
}

export function AlertSilence({ alert, chosen, choose, ...rest }: Props) {
  const { scope, isLoading } = useScope(alert, chosen);
  const [dropped, setDropped] = useState<ReadonlySet<string>>(new Set());
  const showsTopics = useShowsTopics();
  const own = matchersOf(alert, new Set(matcherNames(alert)));
  const options = [...own, ...scope.filter((one) => !own.some((b) => isSameMatcher(one, b)))];
  const isInScope = (matcher: Matcher): boolean => scope.some((one) => isSameMatcher(one, matcher));
  const isChecked = (matcher: Matcher): boolean =>
    isInScope(matcher)
      ? !dropped.has(formatMatcher(matcher))
      : own.includes(matcher) && chosen.has(matcher.name);
  const matchers = options.filter(isChecked);
  const { levels, total } = useMatchCount(matchers);
  const covered = Math.max(Math.min(1, matchers.length), total);
  const covers =
    covered <= 1
      ? "Matches only this alert."
      : `Matches this alert and ${pluralize(covered - 1, "other alert")}: ${formatLevelCounts(levels)}.`;
  const toggle = (matcher: Matcher): void => {
    if (isInScope(matcher)) setDropped(toggled(dropped, formatMatcher(matcher)));
    else choose(toggled(chosen, matcher.name));
  };
  return (
    <SilenceForm
      silences={matchers.length === 0 || isLoading ? [] : [matchers]}
      {...{ covered, covers, ...rest }}
      isOfAlert
    >
      <fieldset class="choice">
        <legend>Matchers</legend>
        {options.map((matcher) => {
          return (
            <label key={formatMatcher(matcher)}>
              <input
                type="checkbox"
                checked={isChecked(matcher)}
                onChange={() => toggle(matcher)}
              />
              <span>
                <StatusIcon name="success" />
                <Name class="cut">{matcherText(matcher, showsTopics)}</Name>
              </span>
            </label>
          );
        })}
      </fieldset>
    </SilenceForm>
  );
}

function toggled(set: ReadonlySet<string>, item: string): ReadonlySet<string> {
  const next = new Set(set);
  if (!next.delete(item)) next.add(item);
  return next;
}
