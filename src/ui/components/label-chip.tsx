/** A label as a chip that filters the Alerts page. */

import { formatMatcher } from "#matchers/syntax.ts";
import { escapeHidden } from "./name.tsx";
import { linkTo } from "./route.ts";

interface Props {
  readonly name: string;
  readonly value: string;
  /** Replaces `name=value`, for a label whose name is obvious, such as the rule. */
  readonly text?: string;
  /** Changes the filter of the current page. Without it, the chip links to the Alerts page. */
  readonly refine?: (term: string) => void;
}

export function LabelChip({ name, value, text, refine }: Props) {
  const term = formatMatcher({ name, value, isRegex: false, isEqual: true });
  const title = `Filter by ${term}`;
  const content = (
    <bdi>
      {text === undefined && <span>{escapeHidden(name)}=</span>}
      {escapeHidden(text ?? value)}
    </bdi>
  );
  return refine === undefined ? (
    <a class="chip" title={title} href={linkTo("alerts", { q: term })}>
      {content}
    </a>
  ) : (
    <button type="button" class="chip" title={title} onClick={() => refine(term)}>
      {content}
    </button>
  );
}
