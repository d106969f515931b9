/** The line that stands for an alert on a page. */

/**
 * Returns the message, or else the ID. The default ID of an ungrouped alert, such as `cpu:nil`, means
 * nothing to a reader, so the rule's name replaces it.
 */
export function alertTitle({
  id,
  message,
  rule,
}: {
  readonly id: string;
  readonly message: string;
  readonly rule?: string;
}): string {
  const title = message.trim() === "" ? id : message;
  if (!isUngroupedId(id)) return title;
  return title.replace(id, () => rule || id.slice(0, -UNGROUPED.length));
}

/** For API responses, which omit a title that equals the message. */
export function distinctTitle(alert: Parameters<typeof alertTitle>[0]): string | undefined {
  const title = alertTitle(alert);
  return title === alert.message ? undefined : title;
}

const UNGROUPED = ":nil";

export const isUngroupedId = (id: string): boolean => id.endsWith(UNGROUPED);
