/** Runs `kapacitor tour` from the compiled binary, for tests and for the manual's pictures. */

import type { Subprocess } from "bun";
import { BINARY } from "./lab.ts";

export interface RunningTour extends AsyncDisposable {
  /** The tour's page. */
  readonly url: string;
  /** The tour's server. */
  readonly serverUrl: string;
  readonly process: Subprocess;
}

export interface TourOptions {
  /** The command that runs `kapacitor`. */
  readonly program?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
}

/** Resolves once the tour has printed its URL. Throws with its errors if it exits instead. */
export async function startTour(options: TourOptions = {}): Promise<RunningTour> {
  const { program = [BINARY], args = [], env = process.env } = options;
  const child = Bun.spawn([...program, "tour", ...args], { env, stderr: "pipe" });
  const { value } = await child.stdout.getReader().read();
  const url = /http:\S+/.exec(new TextDecoder().decode(value))?.[0];
  if (url === undefined)
    throw new Error(`the tour has ended: ${await new Response(child.stderr).text()}`);
  const page = await (await fetch(url)).text();
  return {
    url,
    serverUrl: /href="(http:[^"]+)\/"/.exec(page)?.[1] ?? "",
    process: child,
    async [Symbol.asyncDispose]() {
      child.kill("SIGINT");
      await child.exited;
    },
  };
}
