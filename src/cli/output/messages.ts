/**
 * Prints errors and warnings through consola.
 *
 * On a terminal the prefix is coloured. In a pipe the text is unchanged, because scripts match on
 * it.
 */

import { styleText } from "node:util";
import type { CliEnvironment } from "../environment.ts";
import { escapeControls } from "./escape-controls.ts";

type MessageDeps = Pick<CliEnvironment, "variables" | "err" | "errIsTerminal">;

const COLOURS = { error: "red", warn: "yellow" } as const;

/**
 * Prints to standard error. Consola is imported lazily, because most commands print no messages.
 */
export async function printMessage(
  environment: MessageDeps,
  type: "error" | "warn",
  message: string,
): Promise<void> {
  const { createConsola, LogLevels } = await import("consola/core");
  const colours = hasColour(environment.variables, environment.errIsTerminal);
  const consola = createConsola({
    level: LogLevels.info,
    // By default, consola suppresses repeated messages.
    throttle: 0,
    reporters: [
      {
        log: ({ type, args }) => {
          const text = escapeControls(args.map(String).join(" "));
          const colour = Object.entries(COLOURS).find(([name]) => name === type)?.[1];
          const isPlain = !colours || colour === undefined;
          environment.err(
            `${isPlain ? text : text.replace(PREFIX, (head) => paint(colour, head))}\n`,
          );
        },
      },
    ],
  });
  consola[type](message);
}

/** `Error:`, `warning:`, or the first line. */
const PREFIX = /^(?:\w+:|.*)/;

export type Colour = "red" | "yellow" | "green" | "cyan";

export function paint(colour: Colour, text: string): string {
  return styleText(colour, text, { validateStream: false });
}

/** `NO_COLOR` overrides `FORCE_COLOR`, which overrides terminal detection. */
export function hasColour(variables: CliEnvironment["variables"], isTerminal: boolean): boolean {
  if (variables["NO_COLOR"]) return false;
  const forced = variables["FORCE_COLOR"];
  if (forced !== undefined && forced !== "") return forced !== "0" && forced !== "false";
  return isTerminal && variables["TERM"] !== "dumb";
}
