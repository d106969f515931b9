/** Maps common alternative names to the actual names of services and handler kinds. */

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
