/** Shows a validation error such as "ways[1].after: …" next to the field that it refers to. */

import { Sign } from "../../components/level-icon.tsx";
import { visible } from "../../components/name.tsx";

export interface Refused {
  /** The top-level key. Empty if the error applies to the whole definition. */
  readonly key: string;
  /** The list index, such as 1 in `ways[1]`. */
  readonly at: number | undefined;
  readonly text: string;
}

export function refusedOf(message: string): Refused {
  const [, key = "", at, text = message] = /^(\w+)(?:\[(\d+)\])?[.\w]*: (.+)$/s.exec(message) ?? [];
  return { key, at: at === undefined ? undefined : Number(at), text };
}

interface Props {
  readonly refused: Refused | undefined;
  /** The keys whose errors are shown here. */
  readonly of: readonly string[];
  readonly at?: number;
}

export function FieldFault({ refused, of, at }: Props) {
  if (refused === undefined || !of.includes(refused.key) || refused.at !== at) return null;
  return (
    <p class="fault field-fault" role="alert">
      <Sign name="refused" />
      <span class="refused">{visible(refused.text)}</span>
    </p>
  );
}
