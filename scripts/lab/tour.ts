/** Runs `kapacitor tour` from the compiled binary, for tests and for the manual's pictures. */

import { dirname } from "node:path";
import type { Subprocess } from "bun";
import { OPERATOR_FILE_HEADER } from "#domain/http/operator-file.ts";
import { BINARY } from "./lab.ts";
import { actAsOperator, anonymousFetch } from "./operator.ts";

export interface RunningTour extends AsyncDisposable {
  /** The tour's page. */
  readonly url: string;
  /** The page's link as printed, which also signs a browser in to the server. */
  readonly link: string;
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
  const link = /http:\S+/.exec(new TextDecoder().decode(value))?.[0];
  if (link === undefined)
    throw new Error(`the tour has ended: ${await new Response(child.stderr).text()}`);
  const url = new URL(link).origin;
  const page = await (await fetch(url)).text();
  const serverUrl = /href="(http:[^"]+)\/"/.exec(page)?.[1] ?? "";
  const { headers } = await anonymousFetch(`${serverUrl}/kapacitor/v1/tasks`);
  const tokenFile = headers.get(OPERATOR_FILE_HEADER) ?? "";
  actAsOperator(Number(new URL(serverUrl).port), dirname(tokenFile));
  return {
    url,
    link,
    serverUrl,
    process: child,
    async [Symbol.asyncDispose]() {
      child.kill("SIGINT");
      await child.exited;
    },
  };
}
