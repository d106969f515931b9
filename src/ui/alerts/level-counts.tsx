/** The number of alerts at each level, such as "3 critical, 4 warnings". */

import { LevelIcon } from "../components/level-icon.tsx";
import type { Alert } from "./alert.ts";
import { countByLevel } from "./listing.ts";

export function LevelCounts({ alerts }: { alerts: readonly Alert[] }) {
  return (
    <>
      {countByLevel(alerts).map(({ level, count, name }) => (
        <span key={level}>
          <LevelIcon level={level} isNamed />
          {count.toLocaleString("en")} {name}
        </span>
      ))}
    </>
  );
}
