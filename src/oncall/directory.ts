/**
 * The interface through which handlers look up people and on-call schedules.
 *
 * All members get the same results, because these depend only on replicated records and an agreed
 * time, such as the start of an alert.
 */

/**
 * A contact method: a handler kind with its options, used if the alert is still unacknowledged
 * after `afterMs`.
 */
export interface ContactMethod {
  readonly kind: string;
  readonly options: Readonly<Record<string, unknown>> | null;
  /** The delay after the escalation reaches this person, in ms. */
  readonly afterMs: number;
}

export interface Person {
  readonly id: string;
  readonly name: string;
  /** The contact methods, in the order in which they are tried. */
  readonly ways: readonly ContactMethod[];
}

/** Provides people and the escalation order of rotas. */
export interface Directory {
  /** Returns all people, or those who can be on call for a rota, sorted by ID. */
  people(rota?: string): readonly Person[];
  has(rota: string): boolean;
  /**
   * Returns the escalation order for an alert that starts at `atMs` (wall clock). Empty if nobody
   * is on call.
   */
  line(rota: string, atMs: number): readonly string[];
  /**
   * The wall time in ms of the last immediate takeover, which also transfers firing alerts, or 0.
   * It is caused by a swap, by creating the rota, or by removing a person.
   */
  takenOverAt(rota: string): number;
  /** Registers a listener for changes to people, rotas or swaps. */
  onChange(listener: () => void): void;
}
