/**
 * Keeps the good parts of a broker's answer when it has errors for other topics or partitions.
 *
 * The library takes one error for an error of the whole answer: with one missing or forbidden topic, or one partition
 * without a leader or with a batch that cannot be unpacked, it reads nothing. So answers pass through here before the
 * library judges them. Parts with errors are taken out and reported, and later requests ask for them again.
 */

import type { Cluster } from "kafkajs";
import type { Clock } from "#lib/clock.ts";
import { kafkaTroubleText } from "./error-hints.ts";
import type { TopicPartition } from "./sticky-assigner.ts";

export interface PartialAnswersParts {
  readonly clock: Clock;
  /** Called when the problem of a topic, or of one of its partitions, changes or is over (`undefined`). */
  trouble(topic: string, partition: number | undefined, problem: string | undefined): void;
  /** A partition gives no records now: others can be read while it is left alone. */
  unreadable(partition: TopicPartition): void;
}

const API = { fetch: 1, metadata: 3, offsetCommit: 8 };

const LEADER_NOT_AVAILABLE = 5;
/** A partition that changes its leader has one again soon. */
const LEADER_WAIT_MS = 5_000;

/** The library knows what to do about these. */
const HANDLED = new Set([
  "OFFSET_OUT_OF_RANGE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER_FOR_PARTITION",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
]);

/** The parts of the library that it has no types for. */
interface Inside {
  readonly brokerPool: { createBroker: (options: object) => { lookupRequest: Lookup } };
}
type Lookup = (api: number, definition: unknown) => (asked: Asked) => Exchange;
interface Exchange {
  readonly response: Response;
}
interface Response {
  decode(answer: Buffer): Promise<Answer>;
  /** Rejects when there is any error in it. */
  parse(answer: Answer): Promise<Answer>;
}
interface Asked {
  readonly topics: readonly AskedTopic[];
}
interface AskedTopic {
  readonly topic: string;
  readonly partitions: readonly { readonly partition: number }[];
}
interface Answer {
  readonly topicMetadata?: readonly TopicMetadata[];
  readonly responses?: readonly TopicAnswer[];
}
interface TopicMetadata {
  readonly topic: string;
  readonly topicErrorCode: number;
  readonly partitionMetadata: readonly PartitionMetadata[];
}
interface PartitionMetadata {
  readonly partitionId: number;
  readonly partitionErrorCode: number;
  readonly leader: number;
}
interface TopicAnswer {
  /** In answers to Fetch. */
  readonly topicName?: string;
  /** In those to OffsetCommit. */
  readonly topic?: string;
  readonly partitions: readonly { readonly partition: number; readonly errorCode: number }[];
}

export class PartialAnswers {
  readonly #parts: PartialAnswersParts;
  /** The problems as reported last, by place. */
  readonly #told = new Map<string, string>();
  /** Since when partitions have no leader, ms. */
  readonly #leaderless = new Map<string, number>();
  /** Of an answer that could not be read: each is asked for by itself, to find the one. */
  #suspects: readonly string[] = [];

  constructor(parts: PartialAnswersParts) {
    this.#parts = parts;
  }

  /** Before the cluster's first connection. */
  guard(cluster: Cluster): void {
    const { brokerPool } = cluster as unknown as Inside;
    const create = brokerPool.createBroker;
    brokerPool.createBroker = (options) => {
      const broker = create(options);
      // The library sets it anew with each connection.
      let lookup = broker.lookupRequest;
      return Object.defineProperty(broker, "lookupRequest", {
        get: (): Lookup => (api, definition) => this.#guarded(api, lookup(api, definition)),
        set: (next: Lookup) => {
          lookup = next;
        },
      });
    };
  }

  #guarded(api: number, make: (asked: Asked) => Exchange): (asked: Asked) => Exchange {
    const parsing = (parse: (response: Response, answer: Answer) => Promise<Answer>) => {
      return (asked: Asked): Exchange => {
        const { response, ...others } = make(asked);
        const { decode } = response;
        return { ...others, response: { decode, parse: (answer) => parse(response, answer) } };
      };
    };
    switch (api) {
      case API.metadata:
        return parsing((response, answer) => this.#metadata(response, answer));
      case API.offsetCommit:
        return parsing((response, answer) => this.#committed(response, answer));
      case API.fetch:
        return (asked) => this.#fetch(make, asked);
      default:
        return make;
    }
  }

  async #metadata(response: Response, answer: Answer): Promise<Answer> {
    const topicMetadata: TopicMetadata[] = [];
    for (const one of answer.topicMetadata ?? []) {
      const { topic, topicErrorCode } = one;
      const error =
        topicErrorCode === 0
          ? undefined
          : await errorOf(response, { topicMetadata: [{ ...one, partitionMetadata: [] }] });
      this.#tell(topic, undefined, error);
      const partitionMetadata = error === undefined ? await this.#led(response, one) : [];
      topicMetadata.push({ ...one, topicErrorCode: 0, partitionMetadata });
    }
    return { ...answer, topicMetadata };
  }

  /** Partitions that have a leader, perhaps not all replicas. Rejects while one may soon have another. */
  async #led(response: Response, one: TopicMetadata): Promise<readonly PartitionMetadata[]> {
    const led: PartitionMetadata[] = [];
    for (const partition of one.partitionMetadata) {
      const key = `${partition.partitionId} ${one.topic}`;
      if (partition.leader >= 0) {
        this.#leaderless.delete(key);
        this.#tell(one.topic, partition.partitionId, undefined);
        led.push({ ...partition, partitionErrorCode: 0 });
        continue;
      }
      const now = this.#parts.clock.monoMs();
      const since = this.#leaderless.get(key) ?? now;
      this.#leaderless.set(key, since);
      const lost = { ...partition, partitionErrorCode: LEADER_NOT_AVAILABLE };
      const alone = { topicMetadata: [{ ...one, partitionMetadata: [lost] }] };
      const error = await errorOf(response, alone);
      if (now - since < LEADER_WAIT_MS) throw error;
      this.#tell(one.topic, partition.partitionId, error);
    }
    return led;
  }

  /** Ignores errors for topics that this member may not read: it has read nothing of them that it could commit. */
  async #committed(response: Response, answer: Answer): Promise<Answer> {
    const refused = await this.#errorsIn(response, answer);
    const others = refused.filter(({ error }) => typeOf(error) !== "TOPIC_AUTHORIZATION_FAILED");
    if (others[0] !== undefined) throw others[0].error;
    return answer;
  }

  #fetch(make: (asked: Asked) => Exchange, asked: Asked): Exchange {
    const topics = this.#alone(asked.topics);
    const { response, ...others } = make({ ...asked, topics });
    const partitions = topics.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition })),
    );
    const decode = async (answer: Buffer): Promise<Answer> => {
      try {
        const decoded = await response.decode(answer);
        const read = new Set(partitions.map(keyOf));
        this.#suspects = this.#suspects.filter((key) => !read.has(key));
        return decoded;
      } catch (error) {
        this.#unread(partitions, error);
        return { responses: [] };
      }
    };
    return { ...others, response: { decode, parse: (answer) => this.#fetched(response, answer) } };
  }

  /** The first suspect among what is asked for, or all when there is none. */
  #alone(topics: readonly AskedTopic[]): readonly AskedTopic[] {
    for (const one of this.#suspects.length === 0 ? [] : topics) {
      const { topic } = one;
      const found = one.partitions.find(({ partition }) =>
        this.#suspects.includes(keyOf({ topic, partition })),
      );
      if (found !== undefined) return [{ ...one, partitions: [found] }];
    }
    return topics;
  }

  #unread(partitions: readonly TopicPartition[], error: unknown): void {
    const [first, second] = partitions;
    if (second !== undefined) {
      this.#suspects = [...new Set([...this.#suspects, ...partitions.map(keyOf)])];
    } else if (first !== undefined) {
      this.#suspects = this.#suspects.filter((key) => key !== keyOf(first));
      this.#leaveAlone(first, error);
    }
  }

  async #fetched(response: Response, answer: Answer): Promise<Answer> {
    const errors = await this.#errorsIn(response, answer);
    const handled = errors.find(({ error }) => HANDLED.has(typeOf(error)));
    if (handled !== undefined) throw handled.error;
    for (const { error, ...partition } of errors) this.#leaveAlone(partition, error);
    const responses = (answer.responses ?? []).map((one) => {
      const partitions = one.partitions.filter(({ errorCode }) => errorCode === 0);
      for (const { partition } of partitions) this.#tell(nameOf(one), partition, undefined);
      return { ...one, partitions };
    });
    return { ...answer, responses };
  }

  #leaveAlone({ topic, partition }: TopicPartition, error: unknown): void {
    this.#tell(topic, partition, error);
    this.#parts.unreadable({ topic, partition });
  }

  async #errorsIn(
    response: Response,
    { responses = [] }: Answer,
  ): Promise<readonly (TopicPartition & { readonly error: unknown })[]> {
    const errors: (TopicPartition & { readonly error: unknown })[] = [];
    for (const one of responses) {
      for (const partition of one.partitions) {
        if (partition.errorCode === 0) continue;
        const error = await errorOf(response, { responses: [{ ...one, partitions: [partition] }] });
        errors.push({ topic: nameOf(one), partition: partition.partition, error });
      }
    }
    return errors;
  }

  #tell(topic: string, partition: number | undefined, error: unknown): void {
    if (error === undefined && this.#told.size === 0) return;
    const place = `${partition ?? ""} ${topic}`;
    const problem = error === undefined ? undefined : kafkaTroubleText(error);
    if (this.#told.get(place) === problem) return;
    if (problem === undefined) this.#told.delete(place);
    else this.#told.set(place, problem);
    this.#parts.trouble(topic, partition, problem);
  }
}

const keyOf = ({ topic, partition }: TopicPartition): string => `${partition} ${topic}`;

const nameOf = ({ topicName, topic }: TopicAnswer): string => topicName ?? topic ?? "";

const typeOf = (error: unknown): string => String(Reflect.get(Object(error), "type"));

/** The error that the library makes of an answer with one error. */
async function errorOf(response: Response, answer: Answer): Promise<unknown> {
  try {
    await response.parse(answer);
  } catch (error) {
    return error;
  }
  return new Error("it is not there");
}
