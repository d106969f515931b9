/**
 * Display names for handlers. Each contact method of a person on call has its own handler ID, such
 * as `storage:anna` and `storage:anna:2`.
 */

const OF_PERSON = /^([^:]+):([^:]+)(?::(\d+))?$/;

/** Returns a name such as `anna` or `anna (contact method 2)`. Other handlers keep their ID. */
export function receiverName(handler: string): string {
  const [, , who, method] = OF_PERSON.exec(handler) ?? [];
  if (who === undefined) return handler;
  return method === undefined ? who : `${who} (contact method ${method})`;
}

/** Returns the distinct names, with each person listed once. */
export function receiverNames(handlers: readonly string[]): readonly string[] {
  return [...new Set(handlers.map((one) => OF_PERSON.exec(one)?.[2] ?? one))];
}

/**
 * True for an on-call handler, which sends nothing itself but creates a handler for each person.
 */
export function isOfRota(handler: string, all: readonly string[]): boolean {
  return all.some((one) => OF_PERSON.exec(one)?.[1] === handler);
}

/** True for a handler of `alertmanager.yml`, such as `team/slack-0`. No other ID has a slash. */
export function isOfRoute(handler: string): boolean {
  return handler.includes("/");
}

/** False for the integrations of `alertmanager.yml`, which send only whole groups. */
export function takesReassignments(handler: string): boolean {
  return !isOfRoute(handler) || /\/rota-\d+(:[^/]*)?$/.test(handler);
}
