/**
 * Hints behind refusals of the server, on a line of their own: scripts know the first line.
 *
 * The server's words are for all its clients; here the next step is a command.
 */

const STEPS: readonly (readonly [RegExp, string])[] = [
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

/** `undefined` where the message says it all. */
export function nextStep(message: string): string | undefined {
  return STEPS.find(([refusal]) => refusal.test(message))?.[1];
}
