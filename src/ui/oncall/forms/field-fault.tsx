/** The server's refusal, next to the field that it names: "turn: …", "ways[1].after: …". */

import { Sign } from "../../components/level-icon.tsx";
import { visible } from "../../components/name.tsx";

export interface Refused {
  /** The key, as far as a field shows it; empty: the whole. */
  readonly key: string;
  /** The index in a list, as 1 in `ways[1]`; undefined for other fields. */
  readonly at: number | undefined;
  readonly text: string;
}

export function refusedOf(message: string): Refused {
  const [, key = "", at, text = message] = /^(\w+)(?:\[(\d+)\])?[.\w]*: (.+)$/s.exec(message) ?? [];
  return { key, at: at === undefined ? undefined : Number(at), text };
}

interface Props {
  readonly refused: Refused | undefined;
  /** Keys whose field this stands next to. */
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
