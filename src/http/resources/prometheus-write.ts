/**
 * Prometheus' remote write: `/api/v1/write`, and `/api/v1/prom/write` as InfluxDB 1.x calls it.
 *
 * When a part of a message cannot be stored, the rest is stored nevertheless. The answer is 400, after which senders do not
 * repeat the message; they do so after 5xx and 429.
 */

import { WriteRequestCursor } from "#ingest/prometheus/write-request.ts";
import { errorMessage } from "#lib/errors.ts";
import { unpackedSize, unpackSteps } from "#lib/formats/snappy.ts";
import { Pace } from "#lib/yield.ts";
import { ApiError, asText, badRequest, errorResponse, tooLarge } from "../errors.ts";
import { WRITE_BODY_BYTES_MAX } from "../limits.ts";
import { takeWrite } from "../middleware/write-handler.ts";
import { answerNothing } from "../response.ts";
import { type Answerer, defineResource, type Route } from "../route.ts";

const V1_MESSAGE = "prometheus.WriteRequest";
const V2_MESSAGE = "io.prometheus.write.v2.Request";

const answer: Answerer = async (call, services) => {
  const { query } = call;
  const { headers } = call.request;
  const version = versionOf(headers.get("content-type"));
  if (headers.get("content-encoding") !== "snappy") {
    throw new ApiError(415, "Content-Encoding must be snappy", "text");
  }
  let cursor: WriteRequestCursor | undefined;
  const take = async (): Promise<Response> => {
    await takeWrite(call, services, {
      aim: () => ({
        db: query.get("db") || "prometheus",
        rp: query.get("rp") || services.settings.defaultRetentionPolicy,
        precision: "ns",
      }),
      async read(_call, sent) {
        const message = await unpacked(sent, new Pace(services.clock));
        return {
          size: message.length,
          mark: () => `${message.length} ${Bun.hash.xxHash64(message)}`,
          open(reading) {
            cursor = new WriteRequestCursor(message, version, reading);
            return cursor;
          },
        };
      },
      told: asText,
    });
    if (version === 2 && cursor !== undefined) checkStored(cursor);
    return answerNothing();
  };
  const answered = await take().catch((error: unknown) => {
    if (error instanceof ApiError) return errorResponse(error);
    throw error;
  });
  // Senders of 2.0 take an answer without them for one of a receiver that understood nothing.
  const written = { Samples: cursor?.lines ?? 0, Histograms: 0, Exemplars: 0 };
  for (const [what, count] of Object.entries(written)) {
    answered.headers.set(`X-Prometheus-Remote-Write-${what}-Written`, String(count));
  }
  return answered;
};

/** Throws 415 for an unknown message type, as remote write 2.0 requires. */
function versionOf(type: string | null): 1 | 2 {
  const proto = /;\s*proto="?([^\s";]*)/i.exec(type ?? "")?.[1] ?? V1_MESSAGE;
  if (proto === V1_MESSAGE) return 1;
  if (proto === V2_MESSAGE) return 2;
  const error = `unknown message type ${proto}; send ${V1_MESSAGE} or ${V2_MESSAGE}`;
  throw new ApiError(415, error, "text");
}

/** Throws 400 for histograms and exemplars, which nothing here stores: senders of 2.0 must not take them for written. */
function checkStored({ histograms, exemplars }: WriteRequestCursor): void {
  const left = [
    ...(histograms > 0 ? [`${histograms} native histograms`] : []),
    ...(exemplars > 0 ? [`${exemplars} exemplars`] : []),
  ];
  if (left.length === 0) return;
  throw new ApiError(400, `${left.join(" and ")} are not taken here; all samples were`, "text");
}

/** Others have their turn meanwhile: a message may unpack to a hundred megabytes. */
async function unpacked(sent: Uint8Array, pace: Pace): Promise<Uint8Array> {
  const size = unpackedSize(sent) ?? 0;
  if (size > WRITE_BODY_BYTES_MAX) {
    throw tooLarge(`the message is larger than ${WRITE_BODY_BYTES_MAX} bytes`);
  }
  try {
    const steps = unpackSteps(sent, WRITE_BODY_BYTES_MAX);
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      await pace.yieldIfDue();
    }
  } catch (error) {
    throw badRequest(`the message cannot be read: ${errorMessage(error)}`);
  }
}

const route = (path: string): Route => ({
  method: "POST",
  path,
  summary:
    "Takes samples of Prometheus' remote write 1.0 and 2.0: a measurement per metric, field `value`.",
  query: {
    db: "Database; default `prometheus`.",
    rp: "Retention policy; the configured default when absent.",
  },
  answers: {
    204: "written",
    400: "text: why the message, or a part of it, cannot be taken; all other samples were written",
    401: "text: the user may not write to this database",
    413: "text: the message is too large",
    415: "text: the message is not compressed with Snappy, or its type is unknown",
    503: "text: too much is waiting; nothing was written",
  },
  answer,
});

export const prometheusWrite = defineResource({
  name: "prometheus-write",
  doc: "Points from Prometheus.",
  routes: [route("/api/v1/write"), route("/api/v1/prom/write")],
});
