import { rm } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Clock, Random } from "../base/clock.ts";
import { version } from "../base/version.ts";
import type { StateBackupReader } from "../model/cluster/backup.ts";
import { buildMissingAddressLabel } from "../model/node/missing-address.ts";
import { type NodeDescription, versionLabel } from "../model/node/node.ts";
import type { Logger } from "../node/log.ts";
import type { StartContainerNetworkKeeper, StartWorker } from "../node/member/worker-handle.ts";
import { getStatePaths, type PublicIdentity } from "../node/state/identity.ts";
import { getMemoryDirectory } from "../node/state/memory-directory.ts";
import { moveWorkerDirectory } from "../node/state/worker-directory.ts";
import { readSandbox } from "../overlay-net/io/driver/sandbox-state.ts";
import { connectInContainer } from "../overlay-net/io/host/container-socket.ts";
import { kernelHasIpv6 } from "../overlay-net/io/host/ipv6-forwarding.ts";
import { listTcpListeners } from "../overlay-net/io/kernel/listeners.ts";
import type { DataPlane } from "../worker/data-plane.ts";
import { toNodeDescription } from "../worker/engine/description.ts";
import type { Engine } from "../worker/engine/engine.ts";
import { createStateReader, type ProxyLoader } from "../worker/features/registry.ts";
import { createProber, type Prober } from "../worker/io/executor/probe.ts";
import { removeContainers } from "../worker/io/executor/remove-containers.ts";
import type { Log } from "../worker/io/log.ts";
import type { ContainerConnector } from "../worker/io/network/port-forward.ts";
import { restoreDataPlane } from "../worker/io/network/restore-data-plane.ts";
import { createWorker } from "../worker/io/worker.ts";
import type { LogHistory } from "./log-history.ts";
import { removeProxy } from "./proxy.ts";

export interface WorkerStartOptions {
  readonly stateDir: string;
  readonly engine: Engine;
  readonly engineSocket: string;
  readonly socket: string;
  readonly dataplane: DataPlane;
  readonly proxy?: ProxyLoader;
  /** Overrides the directory under /run that holds the tasks' secrets. It must be on a tmpfs. */
  readonly secretsDirectory?: string;
  /** Lets tests replace the connections that `skein port-forward` opens in containers. */
  readonly connectInContainer?: ContainerConnector | undefined;
  /** Lets tests replace the probes of the `ready` and `primary` checks. */
  readonly probe?: Prober;
  /** Returns the description of this node for the given identity. Rejects if the engine is unavailable. */
  readonly describe: (identity: PublicIdentity) => Promise<NodeDescription>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly logHistory?: LogHistory;
  readonly onFatal: (error: unknown) => void;
}

/** Returns a function that starts this node's worker with the given engine and data plane. */
export function createWorkerStarter(options: WorkerStartOptions): StartWorker {
  const { stateDir, engine, engineSocket, socket, dataplane, describe, clock, random, log, onFatal } = options;
  const { logHistory } = options;
  const readTlsDescription = createTlsReader();
  return async (context) => {
    const { nodeId, dataPathAddress } = context.identity();
    const worker = await createWorker({
      nodeId,
      stateDir: getStatePaths(stateDir).worker,
      daemonStateDir: stateDir,
      imageStoreDirectory: getStatePaths(stateDir).images,
      logArchiveDirectory: getStatePaths(stateDir).taskLogs,
      readDaemonLog: logHistory && ((request) => logHistory.read(request)),
      engine,
      engineSocket,
      socket,
      dataplane,
      proxy: options.proxy,
      proxyFileDirectory: getMemoryDirectory(stateDir, "proxy"),
      dataPathAddress,
      openPorts: listTcpListeners,
      readSandbox,
      probe: options.probe ?? createProber(engine, connectInContainer),
      connectInContainer: options.connectInContainer ?? connectInContainer,
      directories: {
        secrets: options.secretsDirectory ?? getMemoryDirectory(stateDir, "secrets"),
        configs: join(getStatePaths(stateDir).worker, "configs"),
      },
      clock,
      random,
      log: (level, text, details) => log.write(level, text, details),
      managers: context.managers,
      leader: context.leader,
      credentials: context.credentials,
      connectChannel: context.connectChannel,
      isLocked: context.isLocked,
      readMemoryOnlyItems: context.readMemoryOnlyItems,
      describe: async () => {
        const identity = context.identity();
        const tls = await readTlsDescription(identity.root); // Parse the TLS details first, and build the description afterwards, because the node's key may change during the `await`.
        const description = await describe(identity);
        const addressLabel = buildMissingAddressLabel(context.missingAddresses?.() ?? []);
        return { ...description, engineLabels: { ...description.engineLabels, ...addressLabel }, tls };
      },
      onAssignments: (assignments) => {
        const self = assignments.get("self");
        if (self?.kind !== "self") return;
        context.onDesiredRole(self.wantedRole);
        if (self.trust !== undefined) context.onRoots(self.trust);
      },
      onCertificateRejected: context.onCertificateRejected,
      onStateDiskHang: () => context.onStateDiskHang?.(),
      onFatal,
    });
    return {
      managers: () => worker.managers(),
      leader: () => worker.leader(),
      attachedTask: (task, targets, signal) => worker.attachedTask(task, targets, signal),
      attachmentOf: (container, signal) => worker.attachmentOf(container, signal),
      reportContainer: (container) => worker.reportContainer(container),
      usedVolumes: () => worker.usedVolumes(),
      hostPorts: () => worker.hostPorts(),
      keepBlobCopy: (source) => worker.keepBlobCopy(source),
      switchLeader: (leader) => worker.switchLeader(leader),
      stop: () => worker.stop(),
      leave: async () => {
        await worker.leave();
        await removeProxy(stateDir, options.proxy);
      },
    };
  };
}

/**
 * Returns a function that keeps networking and DNS working for this node's containers while the manager is waiting for
 * its unlock key.
 */
export function createContainerKeeper(
  options: Pick<WorkerStartOptions, "stateDir" | "engine" | "dataplane" | "proxy" | "clock" | "log">,
): StartContainerNetworkKeeper {
  const { stateDir, engine, dataplane, clock } = options;
  const log: Log = (level, text, details) => options.log.write(level, text, details);
  return async (nodeId) => {
    await moveWorkerDirectory(stateDir, "memory", options.log);
    const traffic = await restoreDataPlane({ nodeId, stateDir: getStatePaths(stateDir).worker, dataplane, clock, log });
    return {
      ...traffic,
      leave: async () => {
        await traffic.stop();
        await removeProxy(stateDir, options.proxy);
        await removeContainers(engine, log);
        await rm(getStatePaths(stateDir).taskLogs, { recursive: true, force: true });
        await rm(getMemoryDirectory(stateDir, "secrets"), { recursive: true, force: true });
      },
    };
  };
}

/**
 * Returns the engine's description of this host, with the Skein version. Throws EngineError if the engine is
 * unavailable.
 */
export async function describeNode(engine: Pick<Engine, "info">): Promise<NodeDescription> {
  const description = toNodeDescription(await engine.info(), hostname());
  const engineLabels = { ...description.engineLabels, [versionLabel]: version };
  return {
    ...description,
    engineLabels,
    proxy: {},
    hasIpv6: kernelHasIpv6(),
  };
}

type Tls = NonNullable<NodeDescription["tls"]>;

/**
 * Returns a function that parses the root certificate and caches the result. The cache is needed because the node
 * description is rebuilt every few seconds.
 */
export function createTlsReader(): (root: string) => Promise<Tls> {
  let cachedTls: { readonly root: string; readonly tls: Tls } | undefined;
  return async (root) => {
    if (cachedTls?.root === root) return cachedTls.tls;
    // Imported lazily, because it loads the DER parser.
    const { describeTls } = await import("../manager/ca/io/certificate.ts");
    cachedTls = { root, tls: describeTls(root) };
    return cachedTls.tls;
  };
}

/** The reader works before the node is in a cluster. */
export function createStateBackupReader(options: {
  readonly stateDir: string;
  readonly secretsDirectory?: string;
}): StateBackupReader {
  const directory = join(options.secretsDirectory ?? getMemoryDirectory(options.stateDir, "secrets"), "backup");
  return createStateReader(directory);
}
