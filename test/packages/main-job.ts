/** The main job with an installed program: a daemon starts in an empty place, gets a task and a point, and raises an alert. */

import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROLES } from "#cli/roles.ts";
import { daemonLog } from "#scripts/lab/daemon-log.ts";
import { startTour } from "#scripts/lab/tour.ts";
import { found, until } from "#test/support/until.ts";
import manifest from "../../package.json" with { type: "json" };
import { freePort } from "../../scripts/lab/lab.ts";

export interface Installed {
  /** Words before each program: another root, another user. */
  readonly launch?: readonly string[];
  /** Where the programs are, as `launch` sees it. */
  readonly bin: string;
  /** An empty folder, and its name as `launch` sees it. */
  readonly folder: string;
  readonly seenFolder?: string;
  /** Given to the daemon; the package's own configuration when absent. */
  readonly config?: string;
  /** Looks at more while the daemon runs; `client` gives what `kapacitor` prints. */
  readonly also?: (client: (...words: string[]) => Promise<string>, url: string) => Promise<void>;
}

const TICK = `stream
    |from()
        .measurement('cpu')
    |alert()
        .id('cpu')
        .crit(lambda: "usage" > 90)
        .topic('installed')
`;

/** Gives the level of the alert as the client prints it. */
export async function mainJob(installed: Installed): Promise<string> {
  const { launch = [], bin, folder, seenFolder = folder, config } = installed;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "cpu.tick"), TICK);
  const [api, gossip, rpc] = await Promise.all([1, 2, 3].map(() => freePort("127.0.0.1")));
  const url = `http://127.0.0.1:${api}`;
  const env = {
    PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
    HOME: seenFolder,
    KAPACITOR_URL: url,
    KAPACITOR_HOSTNAME: "127.0.0.1",
    KAPACITOR_HTTP_BIND_ADDRESS: `127.0.0.1:${api}`,
    KAPACITOR_CLUSTER_BIND_ADDRESS: `127.0.0.1:${gossip}`,
    KAPACITOR_RPC_BIND_ADDRESS: `127.0.0.1:${rpc}`,
    KAPACITOR_INFLUXDB_0_ENABLED: "false",
  };
  const log = Bun.file(daemonLog("installed") ?? join(folder, "kapacitor.log"));
  const run = [
    ...launch,
    `${bin}/kapacitord`,
    ...(config === undefined ? [] : ["-config", config]),
  ];
  const daemon = Bun.spawn(run, { env, cwd: folder, stdout: "ignore", stderr: log });
  const client = async (...words: string[]): Promise<string> => {
    const ran = Bun.spawn([...launch, `${bin}/kapacitor`, ...words], {
      env,
      cwd: folder,
      stdout: "pipe",
      stderr: "pipe",
    });
    const [out, err, code] = await Promise.all([
      new Response(ran.stdout).text(),
      new Response(ran.stderr).text(),
      ran.exited,
    ]);
    if (code !== 0) throw new Error(`kapacitor ${words.join(" ")}: ${code}\n${out}${err}`);
    return out;
  };
  try {
    await until("the daemon answers", async () => {
      if (daemon.exitCode !== null) throw new Error(`it ended: ${await log.text()}`);
      return client("ping").then(
        () => true,
        (error: unknown) => String(error),
      );
    });
    const page = await fetch(url, { headers: { Accept: "text/html" } });
    const script = /src="(ui\/app-[^"]+)"/.exec(await page.text())?.[1];
    if (script === undefined || !(await fetch(`${url}/${script}`)).ok)
      throw new Error("the web UI");
    const version = await client("version");
    if (!version.includes(` ${manifest.version} `)) throw new Error(`the version: ${version}`);
    const picture = await fetch(`${url}/docs/pictures/alerts.webp`);
    if (!(await picture.text()).startsWith("RIFF")) throw new Error("the manual's pictures");
    await client("define", "cpu", "-tick", join(seenFolder, "cpu.tick"), "-dbrp", "db.rp");
    await client("enable", "cpu");
    const written = await fetch(`${url}/write?db=db&rp=rp`, {
      method: "POST",
      body: "cpu usage=95",
    });
    if (!written.ok) throw new Error(await written.text());
    await client("kapacitorctl", "member", "list");
    writeFileSync(join(folder, "routes.yml"), "route: {receiver: a}\nreceivers: [{name: a}]");
    for (const role of ROLES.filter((one) => !one.startsWith("kapacitor")))
      await startAlertmanager(role, installed);
    // Another root or user could not use this folder for temporary files.
    if (launch.length === 0) await takeTour(`${bin}/kapacitor`, { ...env, TMPDIR: folder });
    await installed.also?.(client, url);
    return await found("the alert", async () => {
      const topics = await client("list", "topics", "installed");
      return /^installed +(\w+)/m.exec(topics)?.[1];
    });
  } finally {
    daemon.kill("SIGTERM");
    await daemon.exited;
  }
}

async function takeTour(program: string, env: Record<string, string>): Promise<void> {
  await using tour = await startTour({ program: [program], env });
  await fetch(`${tour.url}/actions/disk`, { method: "POST" });
  await until("the tour shows a push", async () =>
    (await (await fetch(`${tour.url}/state`)).text()).includes("97% full"),
  );
}

async function startAlertmanager(role: string, installed: Installed): Promise<void> {
  const { launch = [], bin, folder, seenFolder = folder } = installed;
  // `launch` may switch to the service's user.
  mkdirSync(join(folder, role), { recursive: true });
  chmodSync(join(folder, role), 0o777);
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const flags = [
    `--config.file=${seenFolder}/routes.yml`,
    `--storage.path=${seenFolder}/${role}`,
    `--web.listen-address=${address}`,
    "--cluster.listen-address=",
  ];
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };
  await using server = Bun.spawn([...launch, `${bin}/kapacitor`, role, ...flags], {
    env,
    cwd: folder,
    stderr: "pipe",
  });
  await until(`${role} is ready`, async () => {
    if (server.exitCode !== null) throw new Error(await server.stderr.text());
    return fetch(`http://${address}/-/ready`).then(({ ok }) => ok, String);
  });
}
