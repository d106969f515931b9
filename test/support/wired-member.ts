/** A member that is wired by `openFeatures`, as in the daemon. A test supplies only its ports. */

import type { HandlerKind } from "#alert/handlers/handler.ts";
import { type ClusterSettings, clusterSettings, milliseconds } from "#config/cluster-settings.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { loadConfig } from "#config/load.ts";
import { ConfigService } from "#config/overrides/overrides.ts";
import { type Features, type MemberPorts, openFeatures } from "#daemon/features.ts";
import { type Member, Registry } from "#daemon/member.ts";
import { openSelfMonitoring } from "#daemon/start/self-monitoring.ts";
import { DELIVERY_LIMITS, type DeliveryLimits } from "#delivery/limits.ts";
import { RejectedWrites } from "#health/checks/rejected-writes.ts";
import { ServerCertificates } from "#health/server-certificates.ts";
import { Closers } from "#lib/closers.ts";
import { STARTUP_WAIT_MS } from "#ownership/limits.ts";
import { Suspension } from "#ownership/suspension.ts";
import { OfflinePorts } from "#replay/test-runner/offline-ports.ts";
import { TolerantStore } from "#storage/unreadable/tolerant-store.ts";

export interface TestPorts
  extends Pick<Member, "clock" | "random" | "log" | "store" | "membership" | "rpc">,
    Partial<Pick<MemberPorts, "canConnect" | "io" | "partitioned" | "startupWaitMs">> {
  readonly hostname: string;
  readonly config: DaemonConfig;
  /** Replaces settings of `config`. */
  readonly settings?: Partial<ClusterSettings>;
  readonly handlerKinds: readonly HandlerKind[];
  /** Queries the sources of `config` with the real clients. */
  readonly hasSources?: boolean;
  readonly limits?: Partial<DeliveryLimits>;
  /** Announces the member's departure, and calls `handOver` meanwhile. */
  leave?(handOver: () => Promise<void>): Promise<void>;
}

export interface WiredMember {
  readonly features: Features;
  readonly registry: Registry;
  readonly suspension: Suspension;
  /** Starts the health checks and the heartbeat, after `startTasks`. The member has no listeners. */
  monitor(): { readonly rejectedAlerts: RejectedWrites };
  /** Shuts down as on SIGTERM. */
  close(): Promise<void>;
}

export function configOf(text = ""): DaemonConfig {
  const file = { path: "kapacitor.conf", text: `data_dir = "/unused"\n${text}` };
  return loadConfig({ file }).config;
}

/** The caller then connects the member, and calls `startTasks`. */
export function wireMember(ports: TestPorts): WiredMember {
  const { clock, config, hostname, log, membership, random } = ports;
  const store = new TolerantStore(ports.store, clock, log);
  const { canConnect = async () => true, leave = (handOver) => handOver() } = ports;
  const serverId = membership.view().localId;
  const closers = new Closers();
  const registry = new Registry(closers);
  const suspension = new Suspension({ store, log, clock });
  const base = {
    run: { clock, random },
    certificates: new ServerCertificates(),
    log,
    store,
    config,
    server: { hostname, clusterId: "", serverId, publicUrl: config.http["public-url"] },
    identity: { serverId },
    overrides: new ConfigService({ config, store, clock, log }),
  };
  const { queries, ...offline } = new OfflinePorts(false);
  const memberPorts = {
    startupWaitMs: STARTUP_WAIT_MS,
    ...ports,
    registry,
    suspension,
    canConnect,
    isMemoryShort: () => false,
    settings: { ...clusterSettings(config), ...ports.settings },
    leave: () => leave(() => registry.handOver("leaving")),
    deliveryLimits: { ...DELIVERY_LIMITS, ...ports.limits },
    functions: { infos: new Map(), onLoad() {} },
    io: ports.hasSources ? offline : { queries, ...offline, ...ports.io },
  };
  const features = openFeatures(base, memberPorts, closers);
  const monitor = () => {
    const quietMs = 5 * milliseconds(config.alert["trouble-after"]);
    const rejectedAlerts = new RejectedWrites(quietMs, "alerts");
    const noListeners = { statistics: () => [] };
    const parts = {
      ...features,
      base,
      cluster: { membership, suspension },
      machine: { check: () => [], isDiskWritable: async () => true },
      load: undefined,
      subscribing: {
        subscriptions: { outages: { down: () => [] }, explainSilence: () => undefined },
      },
      inputs: noListeners,
      paths: { recorder: features.engine.recorder },
      udp: noListeners,
      rejectedWrites: new RejectedWrites(quietMs),
      rejectedAlerts,
      rejectedEmails: new RejectedWrites(quietMs, "emails"),
      clicks: { problems: () => [] },
    };
    openSelfMonitoring(parts, closers);
    return { rejectedAlerts };
  };
  return { features, registry, suspension, monitor, close: () => closers.close() };
}
