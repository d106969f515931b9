/**
 * People, and the rotas in which they take turns.
 *
 * Handlers ask them here. All members answer alike, because the answers follow from records that they share and from a moment
 * that they agree on, as the beginning of an incident.
 */

/** One way to notify a person: a kind of handler with its options, used after `afterMs` without an answer. */
export interface Way {
  readonly kind: string;
  readonly options: Readonly<Record<string, unknown>> | null;
  /** From the moment at which the person is notified, ms. */
  readonly afterMs: number;
}

export interface Person {
  readonly id: string;
  readonly name: string;
  /** In the order in which they are tried. */
  readonly ways: readonly Way[];
}

/** Somebody's place in the line: the first is notified at once, the others when those before have not answered. */
export interface Roster {
  /** Everybody, or those who may be in the line of a rota; in order of IDs. */
  people(rota?: string): readonly Person[];
  has(rota: string): boolean;
  /**
   * The people who are notified of an incident that begins at a moment (wall clock, ms), in order, each once; empty where
   * nobody is on call.
   */
  line(rota: string, atMs: number): readonly string[];
  /**
   * When somebody took over last at once, who also takes the alerts that were open then: by a swap, or because the rota was made or
   * lost somebody. Wall clock, ms; 0: never.
   */
  takenOverAt(rota: string): number;
  /** Called when answers may be others from now on. */
  onChange(listener: () => void): void;
}
