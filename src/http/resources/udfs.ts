/**
 * `/udfs`: the signatures of the configured UDFs, so that tools can check scripts that call them.
 */

import { route } from "../route.ts";

export const udfs = [
  route("GET /udfs", (_call, { udfs }) => {
    const listed = [...udfs].map(([name, { wants, provides, options }]) => ({
      name,
      wants,
      provides,
      options: Object.fromEntries(options),
    }));
    return { udfs: listed };
  }),
];
