/** Starts a real Telegraf. */

import { freePort } from "./lab.ts";
import { RealProcess } from "./real-process.ts";
import { missingProgram } from "./real-server.ts";

export const telegrafMissing = (): string | undefined => missingProgram("telegraf");

export async function startTelegraf(
  configuration: string,
  isUp?: () => unknown,
): Promise<RealProcess> {
  const telegraf = new RealProcess("telegraf");
  const args = ["--config", telegraf.write("telegraf.conf", configuration)];
  try {
    await telegraf.start({ args, isUp: isUp ?? (() => telegraf.log().includes("[agent] Config")) });
  } catch (error) {
    await telegraf.close();
    throw error;
  }
  return telegraf;
}

export interface TelegrafRelay {
  readonly process: RealProcess;
  /** Passes line protocol to Telegraf, which buffers it and sends it to its outputs. */
  write(lines: readonly string[]): Promise<void>;
}

/** Starts a Telegraf whose only input is what the test writes. `agent` has more `[agent]` keys. */
export async function startRelay(outputs: string, agent = ""): Promise<TelegrafRelay> {
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const configuration = `[agent]
  flush_interval = "500ms"
  omit_hostname = true
  ${agent}
[[inputs.influxdb_listener]]
  service_address = "${address}"
${outputs}
`;
  const isUp = async (): Promise<boolean> => (await fetch(`http://${address}/ping`)).ok;
  return {
    process: await startTelegraf(configuration, isUp),
    async write(lines) {
      const body = lines.join("\n");
      const response = await fetch(`http://${address}/write`, { method: "POST", body });
      if (!response.ok) throw new Error(`Telegraf: ${response.status} ${await response.text()}`);
    },
  };
}
