/** The number of alerts at each level, such as "3 critical, 4 warnings". */

import { Mark } from "../components/level-icon.tsx";
import type { Alert } from "./alert.ts";
import { tallyOf } from "./listing.ts";

export function Tally({ alerts }: { alerts: readonly Alert[] }) {
  return (
    <>
      {tallyOf(alerts).map(({ level, count, name }) => (
        <span key={level}>
          <Mark level={level} isNamed />
          {count.toLocaleString("en")} {name}
        </span>
      ))}
    </>
  );
}
