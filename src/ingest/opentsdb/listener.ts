/** Listens for OpenTSDB's telnet and HTTP protocols on one port. */

import type { Socket } from "node:net";
import type { Clock } from "#lib/clock.ts";
import { LineServer } from "../line-server.ts";
import type { PointBatches } from "../point-batches.ts";
import { OpentsdbHttp } from "./http.ts";
import { readPut } from "./points.ts";

export interface OpentsdbOptions {
  readonly bind: string;
  readonly points: PointBatches;
  readonly clock: Clock;
  readonly tls: { readonly cert: string; readonly key: string } | undefined;
  /** Called with the reason when a point is rejected. */
  readonly refused: (error: string) => void;
}

export class OpentsdbListener {
  readonly #points: PointBatches;
  readonly #server: LineServer;
  readonly #refused: (error: string) => void;

  constructor({ bind, points, clock, tls, refused }: OpentsdbOptions) {
    const http = new OpentsdbHttp(points, clock, refused);
    this.#points = points;
    this.#refused = refused;
    this.#server = new LineServer({
      bind,
      tls,
      line: (text) => this.#respond(text),
      wait: () => (points.isFull ? points.capacity() : undefined),
      takesOver: (socket: Socket, first) => http.takesOver(socket, first),
    });
  }

  /** Starts listening and returns the bound port; throws when the address cannot be bound. */
  open(): Promise<number> {
    return this.#server.open();
  }

  async close(): Promise<void> {
    await this.#server.close();
    await this.#points.close();
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#points.counters, ...this.#server.counters };
  }

  /** Handles a telnet command. As in OpenTSDB, a successful `put` gets no reply. */
  #respond(text: string): string | undefined {
    const [command, ...words] = text.trim().split(/\s+/);
    if (command === undefined || command === "") return undefined;
    if (command === "version") return "kapacitor, as OpenTSDB\n";
    if (command !== "put") return `unknown command: ${command.slice(0, 100)}\n`;
    const point = readPut(words);
    if (point.ok) {
      this.#points.keep(point.point);
      return undefined;
    }
    this.#points.counters.points_parse_fail++;
    this.#refused(point.error);
    return `put: illegal argument: ${point.error}\n`;
  }
}
