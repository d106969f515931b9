/**
 * Hints that suggest the next command after a server error.
 *
 * A hint goes on its own line, because scripts match on the error line.
 */

const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^cannot reach \S+: connection refused$/,
    "start kapacitord there: kapacitord &, or systemctl start kapacitor",
  ],
  [/^unknown topic: |^failed to get topic events: /, "kapacitor list topics shows all topics"],
  [
    /^unknown event |there is no such open alert/,
    "kapacitor alert list -all shows alerts with their topics",
  ],
  [/^unknown handler/, "kapacitor list topic-handlers shows all handlers"],
  [/^no task exists$/, "kapacitor list tasks shows all tasks of this server"],
  [/^no template exists$/, "kapacitor list templates shows all templates"],
  [/no recording exists$/, "kapacitor list recordings shows all recordings"],
  [/^invalid log level$/, "write debug, info or error"],
  [/^there is no rota /, "kapacitor oncall shows all rotas"],
  [/^must provide TICKscript$/, "give the file of the script: -tick cpu.tick"],
  [/^invalid silence: give either ends or duration$/, "say how long: -for 2h"],
  [
    /^authorization failed$/,
    "name or password is wrong; an administrator sets a new password: kapacitor user grant NAME -password …",
  ],
  [/ does not have "\w+" privilege /, "an administrator can give rights: kapacitor help user"],
  [
    /^users are not available: /,
    "write enabled = true below [auth] in the configuration, and restart the daemon",
  ],
];

/** Returns `undefined` if there is no hint for the error. */
export function hintFor(message: string): string | undefined {
  return HINTS.find(([pattern]) => pattern.test(message))?.[1];
}
