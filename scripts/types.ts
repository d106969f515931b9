/** Runs the type checker. It is a script so that `with-bun` first installs missing packages. */

// Parallel checkers each resolve the shared types again. The checker keeps most of what it
// allocates (about 1.3 GiB), so collecting garbage is only worth its time near the limit.
const { exitCode } = Bun.spawnSync(["node_modules/.bin/tsc", "--singleThreaded"], {
  env: { GOGC: "off", GOMEMLIMIT: "2GiB", ...process.env },
  stdio: ["ignore", "inherit", "inherit"],
});
process.exit(exitCode ?? 1);
