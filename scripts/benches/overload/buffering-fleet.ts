/** Agents with Telegraf's defaults: they buffer, give up after five seconds, and resend at the next flush. */

import { ALL_LINES, FLUSH_SECONDS, flushesAt } from "../fleet/agents.ts";
import { AgentConnection } from "../fleet/connection.ts";
import { type GzipPiece, gzipPiece, joinPieces } from "./gzip-pieces.ts";

const TIMEOUT_MS = 5_000;
/** A batch has at most 1,000 lines. */
const BATCH_FLUSHES = 25;

/** Buffered flushes. */
interface Piece extends GzipPiece {
  readonly flushes: number;
}

interface Agent {
  readonly buffer: Piece[];
  connection: AgentConnection | undefined;
  isSending: boolean;
}

export class BufferingFleet implements Disposable {
  /** The flushes that have been acknowledged, and those that have not been yet. */
  acknowledged = 0;
  buffered = 0;
  timeouts = 0;
  refusals = 0;
  /** The timestamp of the next flush. */
  second: number;
  onAcknowledged: () => void = () => {};
  readonly #url: URL;
  readonly #agents: readonly Agent[];

  constructor(url: URL, hosts: number, second: number) {
    this.#url = url;
    this.second = second;
    this.#agents = Array.from({ length: hosts }, () => ({
      buffer: [],
      connection: undefined,
      isSending: false,
    }));
  }

  /** Buffers so many flushes at once, as during a network outage. */
  async collect(flushes: number): Promise<void> {
    const rounds = Array.from({ length: flushes }, () => this.#nextRound());
    for (const [host, agent] of this.#agents.entries()) {
      this.#add(agent, rounds.map((flushOf) => flushOf(host)).join(""), flushes);
      // This takes seconds, and the receivers run in the same process.
      if (host % 100 === 0) await Bun.sleep(0);
    }
  }

  /** Sends all buffers as fast as the server takes them, from so many agents at a time. */
  async drain(concurrency: number): Promise<void> {
    const hosts = this.#agents.keys();
    const sendAll = async (): Promise<void> => {
      for (let next = hosts.next(); !next.done; next = hosts.next()) await this.#flush(next.value);
    };
    await Promise.all(Array.from({ length: concurrency }, sendAll));
  }

  /** Plays one flush interval in real time. Each agent has its own phase. */
  async playInterval(): Promise<void> {
    const startMs = performance.now();
    const gapMs = (1_000 * FLUSH_SECONDS) / this.#agents.length;
    const flushOf = this.#nextRound();
    for (const [host, agent] of this.#agents.entries()) {
      this.#add(agent, flushOf(host), 1);
      void this.#flush(host);
      const waitMs = startMs + (host + 1) * gapMs - performance.now();
      if (waitMs > 0) await Bun.sleep(waitMs);
    }
  }

  /** The number of agents that have more than their latest flush to send. */
  get behind(): number {
    const isBehind = ({ buffer }: Agent): boolean =>
      buffer.length > 1 || (buffer[0]?.flushes ?? 0) > 1;
    return this.#agents.filter(isBehind).length;
  }

  #nextRound(): (host: number) => string {
    this.second += FLUSH_SECONDS;
    return flushesAt(ALL_LINES, this.second - FLUSH_SECONDS);
  }

  #add({ buffer }: Agent, lines: string, flushes: number): void {
    buffer.push({ ...gzipPiece(lines), flushes });
    this.buffered += flushes;
  }

  async #flush(host: number): Promise<void> {
    const agent = this.#agents[host] as Agent;
    if (agent.isSending) return;
    agent.isSending = true;
    while (agent.buffer.length > 0 && (await this.#sendBatch(agent, host))) this.onAcknowledged();
    agent.isSending = false;
  }

  async #sendBatch(agent: Agent, host: number): Promise<boolean> {
    const batch: Piece[] = [];
    let flushes = 0;
    for (const piece of agent.buffer) {
      if (flushes + piece.flushes > BATCH_FLUSHES) break;
      batch.push(piece);
      flushes += piece.flushes;
    }
    if (agent.connection?.isClosed !== false)
      agent.connection = new AgentConnection(this.#url, host);
    const { connection } = agent;
    const timer = setTimeout(() => connection.close(), TIMEOUT_MS);
    const status = await connection.write(joinPieces(batch));
    clearTimeout(timer);
    if (status === 0) this.timeouts++;
    else if (status !== 204) this.refusals++;
    else {
      agent.buffer.splice(0, batch.length);
      this.buffered -= flushes;
      this.acknowledged += flushes;
    }
    return status === 204;
  }

  disconnect(): void {
    for (const { connection } of this.#agents) connection?.close();
  }

  [Symbol.dispose](): void {
    this.disconnect();
  }
}
