/** The error for an error in a recording. */

/** A file is not a valid recording. Nothing was changed. */
export class RecordingError extends Error {
  override name = "RecordingError";
}
