/** Hides the controls whose requests the server would refuse. */

import type { ComponentChildren } from "preact";
import { type Need, usePermits } from "../api/user.ts";

interface Props {
  readonly to: Need;
  /** The team that owns the definition, whose members may edit it too. */
  readonly team?: string | undefined;
  readonly children: ComponentChildren;
}

export function Permitted({ to, team, children }: Props) {
  return usePermits()(to, team) ? children : null;
}
