/**
 * Writes messages for people: errors, warnings and questions, through consola.
 *
 * Scripts know the texts, so in a pipe they are written as they are; on a terminal their first words have a colour.
 */

import { styleText } from "node:util";
import type { CliEnvironment } from "../environment.ts";
import { visible } from "./escape-controls.ts";

type Surroundings = Pick<CliEnvironment, "variables" | "err" | "errIsTerminal">;

const COLOURS = { error: "red", warn: "yellow" } as const;

/** Says something on standard error. Consola is loaded only then: most commands have nothing to say. */
export async function say(
  environment: Surroundings,
  type: "error" | "warn",
  message: string,
): Promise<void> {
  const { createConsola, LogLevels } = await import("consola/core");
  const colours = hasColour(environment.variables, environment.errIsTerminal);
  const consola = createConsola({
    level: LogLevels.info,
    // Consola would leave out what is said several times.
    throttle: 0,
    reporters: [
      {
        log: ({ type, args }) => {
          const text = visible(args.map(String).join(" "));
          const colour = Object.entries(COLOURS).find(([name]) => name === type)?.[1];
          const isPlain = !colours || colour === undefined;
          environment.err(
            `${isPlain ? text : text.replace(HEAD, (head) => paint(colour, head))}\n`,
          );
        },
      },
    ],
  });
  consola[type](message);
}

/** `Error:`, `warning:`, or the first line. */
const HEAD = /^(?:\w+:|.*)/;

export type Colour = "red" | "yellow" | "green" | "cyan";

export function paint(colour: Colour, text: string): string {
  return styleText(colour, text, { validateStream: false });
}

/** `NO_COLOR` wins over `FORCE_COLOR`, that over what is at the other end. */
export function hasColour(variables: CliEnvironment["variables"], isTerminal: boolean): boolean {
  if (variables["NO_COLOR"]) return false;
  const forced = variables["FORCE_COLOR"];
  if (forced !== undefined && forced !== "") return forced !== "0" && forced !== "false";
  return isTerminal && variables["TERM"] !== "dumb";
}
