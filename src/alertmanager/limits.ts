/** Limits of `alertmanager.yml`. */

/** Maximum length of the file together with its templates, as JSON. */
export const CONFIG_LENGTH_MAX = 2 * 1024 * 1024;

/** Maximum handlers that the receivers expand to. Every alert passes each of them. */
export const ROUTED_HANDLERS_MAX = 5_000;

/** An empty group keeps its schedule this long, as Alertmanager does until its next cleanup. */
export const GROUP_LINGER_MS = 30_000;

/**
 * A flush this soon after the group's last notification is skipped, because it is the same flush
 * on a member whose timer runs a little later.
 */
export const FLUSH_SKEW_MS = 5_000;
