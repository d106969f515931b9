/** Runs external packaging tools. */

/** Runs a program and returns its output. Throws with its error output if it fails. */
export function run(args: readonly string[], options: { readonly cwd?: string } = {}): string {
  const ran = Bun.spawnSync([...args], { stdout: "pipe", stderr: "pipe", ...options });
  if (!ran.success) throw new Error(`${args.join(" ")}\n${ran.stdout}${ran.stderr}`.trim());
  return ran.stdout.toString();
}
