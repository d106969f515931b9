/** Runs the type checker. It is a script so that `with-bun` first installs missing packages. */

// Parallel checkers each resolve the shared types again, and Go collects garbage too eagerly.
const { exitCode } = Bun.spawnSync(["node_modules/.bin/tsc", "--singleThreaded"], {
  env: { GOGC: "400", ...process.env },
  stdio: ["ignore", "inherit", "inherit"],
});
process.exit(exitCode ?? 1);
