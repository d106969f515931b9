/**
 * Runs a SELECT and hands over one complete series after the other.
 *
 * InfluxDB sends a large series in pieces, one after the other, and says of each but the last that it is partial; they are
 * packed until the series is complete. Two whole series of equal name and tags stay two. At any time one series is held,
 * the rest is still on its way: taking a series holds the answer back.
 */

import type { TakeSeries } from "#engine/io-ports.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { Pace } from "../pace.ts";
import type { InfluxClient } from "./client.ts";
import { ColumnSeries, type ColumnSpec } from "./column-series.ts";
import { CHUNK_ROWS } from "./limits.ts";
import type { InfluxSeries } from "./result.ts";

export interface StreamOptions {
  /** Keeps the event loop turning. */
  readonly pace: Pace;
  readonly signal: AbortSignal;
  /** The database and retention policy that the text reads from, if known. */
  readonly source?: Dbrp;
}

/**
 * Rejects with `InfluxError`; the series that was not complete then is not handed over.
 */
export async function streamSeries(
  client: Pick<InfluxClient, "queryStream">,
  text: string,
  take: TakeSeries,
  { pace, signal, source }: StreamOptions,
): Promise<void> {
  let open: ColumnSeries | undefined;
  /** Of the open series, while more of it may come. */
  let openKey: string | undefined;
  await client.queryStream(
    text,
    async (piece) => {
      const key = JSON.stringify([piece.name, piece.tags]);
      if (open !== undefined && key !== openKey) {
        const complete = open;
        open = undefined;
        await take(complete);
      }
      // A full piece may go on, too, where nothing says so.
      const mayGoOn = piece.isPartial === true || piece.values.length >= CHUNK_ROWS;
      openKey = mayGoOn ? key : undefined;
      open ??= new ColumnSeries(piece.name, piece.tags);
      open.addRows(columnsOf(piece), piece.columns.indexOf("time"), piece.values);
      await pace.step();
    },
    signal,
    source,
  );
  if (open !== undefined) await take(open);
}

/** Every column but the time; of two with one name the first counts. Numbers are floats, also whole ones. */
function columnsOf({ columns }: InfluxSeries): readonly (ColumnSpec | undefined)[] {
  return columns.map((name, i) =>
    name === "time" || columns.indexOf(name) !== i ? undefined : { name, numbers: "float" },
  );
}
