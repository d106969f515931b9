/** Runs external packaging tools. */

/** Runs a program and returns its output. Throws with its error output if it fails. */
export function run(words: readonly string[], options: { readonly cwd?: string } = {}): string {
  const ran = Bun.spawnSync([...words], { stdout: "pipe", stderr: "pipe", ...options });
  if (!ran.success) throw new Error(`${words.join(" ")}\n${ran.stdout}${ran.stderr}`.trim());
  return ran.stdout.toString();
}
