/** Starts a real nginx. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type RealServer, startServer } from "#scripts/lab/real-server.ts";

const TEMPORARY = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];

/** A main configuration that keeps all files in `directory`. `http` is the body of that block. */
export function nginxConfig(directory: string, http: string): string {
  return `master_process off;
pid ${directory}/nginx.pid;
events {}
http {
  ${TEMPORARY.map((name) => `${name}_temp_path ${directory}/${name};`).join(" ")}
  log_format short '$status $upstream_addr $request';
  access_log ${directory}/access.log short;
  ${http}
}`;
}

/** Resolves when `port` accepts connections. The directory of the result has `access.log`. */
export function startNginx(port: number, http: string): Promise<RealServer> {
  return startServer(
    "nginx",
    (own) => {
      const path = join(own, "nginx.conf");
      writeFileSync(path, nginxConfig(own, http));
      return ["-p", own, "-e", join(own, "error.log"), "-c", path, "-g", "daemon off;"];
    },
    () =>
      Bun.connect({ hostname: "127.0.0.1", port, socket: { data() {} } }).then(
        (socket) => {
          socket.end();
          return true;
        },
        () => false,
      ),
  );
}
