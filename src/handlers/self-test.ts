/** Service tests for handler kinds. A test opens the real handler and sends it one event. */

import type { AlertEvent } from "#alert/event.ts";
import type { HandlerKind, HandlerServices, HandlerTest, TestResult } from "#alert/handler.ts";
import { HANDLER_DISABLED, optionProblem } from "#alert/handler-kinds.ts";
import { CRITICAL, INFO, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import type { Clock } from "#lib/clock.ts";
import { parseGoDuration } from "#lib/duration.ts";
import { errorMessage } from "#lib/errors.ts";
import type { DurationNs } from "#lib/int64.ts";
import { parseTime, type Time } from "#lib/time.ts";
import type { FieldValue } from "#model/shape.ts";
import { SERVICE_TEST_MS_MAX } from "./limits.ts";
import { NOT_ENABLED, SectionReader } from "./options/section-reader.ts";

/** The handler's options, and overrides for the default CRITICAL event. */
export interface TestSend {
  readonly options?: Readonly<Record<string, unknown>>;
  readonly event: Partial<AlertEvent>;
}

const DISABLED = failed(NOT_ENABLED.error);

/** A test that opens the handler and sends one event. A thrown error is the test's failure. */
export function sendsEvent(toSend: (given: SectionReader) => TestSend): HandlerTest["run"] {
  return async (given, services, { kind, signal }) => {
    const { options = {}, event } = toSend(new SectionReader(given));
    const problem = optionProblem(kind, options);
    if (problem !== undefined) return failed(problem);
    const handler = kind.open(options, services);
    try {
      const sent = { event: { ...plainEvent(services), ...event }, previousLevel: OK };
      const outcome = await handler.send(sent, signal);
      if (outcome === NOT_ENABLED) return DISABLED;
      return outcome.kind === "sent" ? { success: true, message: "" } : failed(outcome.error);
    } finally {
      await handler.close?.();
    }
  };
}

/** Replaces the "not enabled" error with upstream's text for this service. */
export function withDisabledMessage(
  run: HandlerTest["run"],
  words: (given: SectionReader) => string,
): HandlerTest["run"] {
  return async (given, services, parts) => {
    const result = await run(given, services, parts);
    return result === DISABLED ? failed(words(new SectionReader(given))) : result;
  };
}

function failed(message: string): TestResult {
  return { success: false, message };
}

function plainEvent({ clock }: HandlerServices): AlertEvent {
  return {
    topic: "",
    id: "test",
    message: "",
    details: "",
    time: clock.now(),
    duration: 0,
    level: CRITICAL,
    name: "test",
    taskName: "",
    category: "",
    group: "nil",
    tags: {},
    fields: {},
    recoverable: true,
    series: null,
    hops: 0,
  };
}

// The parsers below throw an `Error` that becomes the test's message.

const LEVELS: readonly Level[] = [OK, INFO, WARNING, CRITICAL];

/** A level's name; `RECOVERY` is what some receivers call OK. */
export function testLevel(text: string): Level {
  const name = text.toUpperCase();
  if (name === "RECOVERY") return OK;
  const level = LEVELS.find((known) => levelName(known) === name);
  if (level === undefined) throw new Error(`unknown alert level '${name}'`);
  return level;
}

export function testTime(text: string): Time {
  const time = parseTime(text);
  if (time === undefined) throw new Error(`invalid time ${JSON.stringify(text)}`);
  return time;
}

export function testDuration(text: string): DurationNs {
  const duration = parseGoDuration(text);
  if (duration === undefined) throw new Error(`time: invalid duration ${JSON.stringify(text)}`);
  return duration;
}

/** The default value of upstream's `event_data` option. */
export function defaultEventData(name: string): Readonly<Record<string, unknown>> {
  return {
    Name: name,
    TaskName: "",
    Category: "",
    Group: "",
    Tags: null,
    Fields: null,
    Recoverable: false,
    Result: { series: null },
  };
}

/** Converts an `event_data` option to an event. `Result` is ignored. */
export function testEventData(data: SectionReader): Partial<AlertEvent> {
  return {
    name: data.text("Name"),
    taskName: data.text("TaskName"),
    category: data.text("Category"),
    group: data.text("Group"),
    tags: data.textMap("Tags"),
    fields: fieldsOf(data.map("Fields")),
    recoverable: data.flag("Recoverable"),
  };
}

function fieldsOf(given: Readonly<Record<string, unknown>>): Readonly<Record<string, FieldValue>> {
  return Object.fromEntries(
    Object.entries(given).filter((entry): entry is [string, FieldValue] => isFieldValue(entry[1])),
  );
}

function isFieldValue(value: unknown): value is FieldValue {
  return ["string", "number", "bigint", "boolean"].includes(typeof value);
}

/** A service test in the form that the API uses. */
export interface ServiceSelfTest {
  readonly name: string;
  /** A getter, because the defaults follow the configuration. */
  readonly options: Readonly<Record<string, unknown>>;
  /**
   * Resolves to the error message, or `undefined` on success. It has a timeout and never rejects.
   */
  run(options: Readonly<Record<string, unknown>>): Promise<string | undefined>;
}

/**
 * The tests of all kinds that have one. Kinds in `disabled` (`-disable-handlers`) fail without
 * sending.
 */
export function handlerTests(
  kinds: readonly HandlerKind[],
  services: HandlerServices,
  disabled: ReadonlySet<string> = new Set(),
): readonly ServiceSelfTest[] {
  return kinds.flatMap((kind) => {
    const { test } = kind;
    if (test === undefined) return [];
    return [
      {
        name: test.service ?? kind.kind,
        get options() {
          return test.options(services);
        },
        run: async (options) =>
          disabled.has(kind.kind)
            ? HANDLER_DISABLED
            : withTestTimeout(services.clock, async (signal) => {
                const { success, message } = await test.run(options, services, { kind, signal });
                return success ? undefined : message;
              }),
      },
    ];
  });
}

/**
 * Runs a test with a timeout. Resolves to the error message, or `undefined` on success. Never
 * rejects.
 */
export async function withTestTimeout(
  clock: Clock,
  run: (signal: AbortSignal) => Promise<string | undefined>,
): Promise<string | undefined> {
  const abort = new AbortController();
  const { promise, resolve } = Promise.withResolvers<string>();
  const cancel = clock.after(SERVICE_TEST_MS_MAX, () => {
    const message = `no answer within ${SERVICE_TEST_MS_MAX / 1000}s`;
    resolve(message);
    abort.abort(new Error(message));
  });
  try {
    return await Promise.race([run(abort.signal), promise]);
  } catch (error) {
    return errorMessage(error);
  } finally {
    cancel();
  }
}
