/** What a query node tells the rest of the engine about itself. */

import type { SourceError, SourceName } from "../io-ports.ts";
import type { SeriesCensus } from "./series-census.ts";

export interface QueryReport {
  /** Where the next query goes. */
  source(): SourceName | undefined;
  /** Set while the last query has failed on its source, or its result was partial. */
  readonly error: SourceError | undefined;
  /** Says that the rule is far behind, or which periods it has skipped in the last hour, or is "". */
  readonly periodProblem: string;
  /** True while results are missing or late, so that the absence of a series proves nothing. */
  readonly isBlind: boolean;
  /** The ticks that had a complete result, and those that will never have one. */
  readonly ticks: { readonly answered: number; readonly missed: number };
  /** True while a result that is never read again has reached the task only in part. */
  readonly isDelivering: boolean;
  /** Set if the source can count the series that lack the fields of the query. */
  readonly census?: Pick<SeriesCensus, "read"> | undefined;
  /** Called before the task is stopped for any reason but a shutdown. */
  recordStop(): void;
}

/** A running rule whose queries do not all work. */
export interface QueryProblem extends Pick<QueryReport, "error" | "periodProblem"> {
  readonly task: string;
  readonly source: SourceName | undefined;
}
