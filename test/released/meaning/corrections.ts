/** Results of a release that the current build changes on purpose. */

interface Correction {
  /** A key of `meaning.json`. */
  readonly key: string;
  readonly releases: readonly string[];
  /** The release whose result is correct. If there is none, `result` states it. */
  readonly like?: string;
  readonly result?: unknown;
}

export const CORRECTIONS: readonly Correction[] = [
  // Points with Windows line endings were rejected.
  { key: "commands: write m v=1\r\n", releases: ["0.1.0-early"], like: "0.1.0" },
  // The two releases disagree about a range without days. The later meaning holds, with a warning.
  { key: "rotas: nights", releases: ["1.0.0"], like: "1.1.0" },
  // A script could not create the same user on each member.
  { key: "users: user on member1", releases: ["1.1.0"], like: "1.0.0" },
  // The work limit skipped ordinary scripts, and a restart lost a point without the field.
  ...[
    "large scripts: storm",
    "large scripts: traces",
    "large scripts: forecast",
    "restart: a good run after a restart",
  ].map((key) => ({ key, releases: ["1.4.0"], like: "1.3.0" })),
  // A person's webhook got the level INFO for a critical alert. The notice has the alert's level.
  {
    key: "paging: acknowledged by a colleague",
    releases: ["1.0.0", "1.1.0"],
    result: [["/anna", "db1 CRITICAL"]],
  },
  ...[
    // Files of other tools were refused, because their names resemble those of special files.
    ...["kapacitor-helm.yaml", "kapacitor-test.yaml", "alertmanagers.yml"].flatMap((name) =>
      ["vet", "apply -strict", "diff", "export"].map(
        (run) => `unrelated files: ${run} beside ${name}`,
      ),
    ),
    // `export` overwrote a receiver, and its file replaced the routes of another server.
    "export to Git: receivers after an unapplied one",
    "export to other servers: receivers of production",
    // A health alert that is only listed counted as a problem.
    "doctor: doctor after a point from the future",
    "doctor: report after a point from the future",
  ].map((key) => ({ key, releases: ["1.4.0"], like: "1.3.0" })),
  // `export` left out the routes, so an edit was undone and a new server paged nobody.
  ...[
    "export to Git: receivers after an edit in the web UI",
    "export to other servers: receivers of fresh",
  ].map((key) => ({ key, releases: ["1.3.0"], like: "1.4.0" })),
  // Queries timed out while they waited for a connection, and a busy server lost writes.
  ...[
    "saturated source: more queries than the source can answer",
    "mixed senders: equal batches of three agents after a pause",
    "mixed senders: an agent and an impatient script beside a backfill",
  ].map((key) => ({ key, releases: ["1.5.0"], like: "1.4.0" })),
];
