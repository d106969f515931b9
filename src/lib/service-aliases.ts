/** Names that people use for services and kinds of handlers that have another one. */

const MEANT: Readonly<Record<string, string>> = {
  email: "smtp",
  mail: "smtp",
  http: "post",
  httppost: "post",
  webhook: "post",
  snmp: "snmptrap",
  msteams: "teams",
  script: "exec",
  file: "log",
};

export function meantService(name: string): string | undefined {
  const folded = name.toLowerCase();
  return Object.hasOwn(MEANT, folded) ? MEANT[folded] : undefined;
}
