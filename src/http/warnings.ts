/**
 * Warnings about requests that succeed but may not have the intended effect. They go in a header,
 * so that the body stays compatible.
 */

import { headerText, WARNING_HEADER } from "#lib/http/warning-header.ts";
import type { HttpServices } from "./services.ts";

type ServiceUser = Parameters<HttpServices["delivery"]["disabledServices"]>[0];

/** Adds a warning for each disabled service that the handlers need, plus those in `more`. */
export function withWarnings<R extends Response>(
  response: R,
  { delivery }: HttpServices,
  of: ServiceUser,
  more: readonly string[] = [],
): R {
  const disabled = delivery.disabledServices(of).map((name) => `[${name}]`);
  const texts = [...(disabled.length === 0 ? [] : [disabledServicesWarning(disabled)]), ...more];
  if (texts.length > 0) response.headers.set(WARNING_HEADER, headerText(texts.join("; ")));
  return response;
}

function disabledServicesWarning(disabled: readonly string[]): string {
  const [are, they] = disabled.length === 1 ? ["is", "it is"] : ["are", "they are"];
  return `${disabled.join(" and ")} ${are} not enabled in the configuration: notifications are deferred until ${they}`;
}
