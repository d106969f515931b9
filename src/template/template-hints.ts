/** Adds hints to template errors whose Go wording does not explain the mistake. */

import { nearestName } from "#lib/did-you-mean.ts";

/** The top-level fields available in alert templates. */
const SEEN = ["ID", "Name", "Group", "Level", "Message", "Tags", "Fields", "Time", "Duration"];

/** Returns the message with a hint appended, if one applies. */
export function withTemplateHint(message: string, source: string): string {
  const hint = templateHint(message, source);
  return hint === undefined ? message : `${message}; ${hint}`;
}

function templateHint(message: string, source: string): string | undefined {
  const member =
    /\.(Tags|Fields)(?:\.([\w.]*-[\w.-]*)|\[\s*\\?["']?([^"'\]\\]+)\\?["']?\s*\])/.exec(source);
  if (member !== null && /bad character/.test(message)) {
    return `write {{ index .${member[1]} "${member[2] ?? member[3]}" }}`;
  }
  if (/unexpected "\\\\"/.test(message)) return 'write " without a backslash';
  if (/unexpected "}"/.test(message)) return "write }} at its end";
  const bare = /function "(\w+)" not defined/.exec(message)?.[1];
  if (bare !== undefined) {
    if (SEEN.includes(bare)) return `write .${bare}`;
    return new RegExp(`index\\s+\\.\\w+\\s+${bare}\\b`).test(source)
      ? `write "${bare}"`
      : undefined;
  }
  const strange = /can't evaluate field (\w+) in type kapacitor\./.exec(message)?.[1];
  if (strange === undefined) return undefined;
  const suggestion = nearestName(strange, SEEN);
  if (suggestion !== undefined) return `write .${suggestion}`;
  return `write {{ index .Tags "${strange}" }} for a tag, {{ index .Fields "${strange}" }} for a field`;
}
