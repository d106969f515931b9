/** Names of those who are notified. People have handlers of their own: `storage:anna`, and `storage:anna:2` for their second way. */

const OF_PERSON = /^([^:]+):([^:]+)(?::(\d+))?$/;

/** `anna`, `anna (contact method 2)`; others are called as their handler. */
export function receiverName(handler: string): string {
  const [, , who, way] = OF_PERSON.exec(handler) ?? [];
  if (who === undefined) return handler;
  return way === undefined ? who : `${who} (contact method ${way})`;
}

/** Each person once, whatever ways were used. */
export function receiverNames(handlers: readonly string[]): readonly string[] {
  return [...new Set(handlers.map((one) => OF_PERSON.exec(one)?.[2] ?? one))];
}

/** The handler that a rota's people have theirs from; it notifies nobody itself. */
export function isOfRota(handler: string, all: readonly string[]): boolean {
  return all.some((one) => OF_PERSON.exec(one)?.[1] === handler);
}
