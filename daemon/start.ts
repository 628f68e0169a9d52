import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { getErrorMessage } from "../base/error.ts";
import { realClock, realRandom } from "../base/io/real.ts";
import { version } from "../base/version.ts";
import { type Api, createApi } from "../manager/api/api.ts";
import type { NodeDescription } from "../model/node/node.ts";
import { SkeinError } from "../model/shared/error.ts";
import { formatHostUrl, getExtraSocketPaths } from "../node/api/hosts.ts";
import { createLocalAuthenticator } from "../node/api/local-authenticator.ts";
import { buildRemoteApiLabel } from "../node/api/remote-label.ts";
import { getMemoryKeys } from "../node/autolock/wireguard-keys.ts";
import { checkHost } from "../node/host/check.ts";
import { listListeningPorts } from "../node/host/listening-ports.ts";
import type { Logger } from "../node/log.ts";
import { getStatePaths, type PublicIdentity, readIdentity } from "../node/state/identity.ts";
import { SwarmNode } from "../node/swarm/local-node.ts";
import { listInterfaces } from "../overlay-net/io/kernel/interfaces.ts";
import { getReadOnlySocketPath, readOnlyCaller } from "../worker/docker-socket.ts";
import { DockerEngine } from "../worker/engine/docker/client.ts";
import type { ActivatedSocket } from "./activated-socket.ts";
import type { Settings } from "./flags.ts";
import type { LogHistory } from "./log-history.ts";
import { serveMetrics } from "./metrics-server.ts";
import { createProxyLoader } from "./proxy.ts";
import { ReplaceableDataPlane } from "./replaceable-data-plane.ts";
import { createContainerKeeper, createStateBackupReader, createWorkerStarter, describeNode } from "./start-worker.ts";

export interface Daemon {
  /**
   * Stops the components in the reverse of their start order. Containers keep running, and their network traffic is not
   * interrupted.
   */
  stop(): Promise<void>;
}

export interface DaemonOptions {
  readonly settings: Settings;
  /** If systemd passed a socket, the API listens on it instead of the path in the settings. */
  readonly activatedSocket: ActivatedSocket;
  readonly log: Logger;
  readonly logHistory: LogHistory;
  /** Called when a component has failed and the process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/** Creates all components, wires them together and starts them in order. */
export async function startDaemon(options: DaemonOptions): Promise<Daemon> {
  const { settings, activatedSocket, log, logHistory, onFatal } = options;
  const { stateDir, socket, engineSocket, pluginDir } = settings;
  const warn = (message: string, error?: unknown): void => {
    log.warn(message, error === undefined ? {} : { error: getErrorMessage(error) });
  };
  await logHistory.open(getStatePaths(stateDir).daemonLog);
  const isInSwarm = (await readIdentity(stateDir)) !== undefined;
  const hostCheck = checkHost(log, isInSwarm);
  // Wait for the host check only if the node is not in a swarm. In a swarm, the check only logs problems, and waiting
  // for it would delay the network driver, which the engine may already need.
  if (!isInSwarm) await hostCheck;
  const dataplane = new ReplaceableDataPlane({
    stateDir: getStatePaths(stateDir).network,
    memoryKeys: getMemoryKeys(stateDir),
    pluginDir,
    engineSocket,
    log: warn,
  });
  // Start the network driver first. The engine calls the driver at startup, and when it restarts containers.
  await dataplane.start();
  const engine = new DockerEngine(engineSocket);
  const describeHost = async (identity?: PublicIdentity): Promise<NodeDescription> => {
    const [description, listening] = await Promise.all([describeNode(engine), listListeningPorts()]);
    const engineLabels = { ...description.engineLabels, ...buildRemoteApiLabel(settings, identity) };
    return {
      ...description,
      engineLabels,
      listening,
      ...(await dataplane.underlay(identity?.dataPathAddress)),
      encryption: dataplane.encryption(),
    };
  };
  const sharedOptions = { stateDir, engineSocket, log, clock: realClock, random: realRandom, onFatal };
  const proxy = createProxyLoader(socket, log);
  const parts: { api?: Api } = {};
  const node = new SwarmNode({
    ...sharedOptions,
    startWorker: createWorkerStarter({
      ...sharedOptions,
      socket,
      engine,
      dataplane: dataplane.current,
      proxy,
      logHistory,
      describe: describeHost,
    }),
    keepContainers: createContainerKeeper({ ...sharedOptions, engine, proxy, dataplane: dataplane.current }),
    handle: (request, signal) =>
      parts.api?.handle(request, signal) ?? Promise.reject(new Error("the API is not initialized yet")),
    defaults: {
      advertise: settings.advertiseAddress,
      dataPath: settings.dataPathAddress,
      listen: settings.listenAddress,
    },
    // The node can join without an engine. It sends its description once the engine is available.
    describe: () => describeHost().catch(() => undefined),
    cleanUp: () => dataplane.replace(),
  });
  const readStateBackup = createStateBackupReader(sharedOptions);
  const api = createApi({ node, engineSocket, version, log, clock: realClock, readStateBackup });
  parts.api = api;
  await hostCheck;
  const extraSockets = getExtraSocketPaths(settings);
  const tcp = settings.hosts.filter((host) => host.kind === "tcp");
  if (tcp.length > 0) {
    // Start the remote API before taking the local socket from systemd, so that the local socket is still available for
    // reporting a startup error. The module is imported lazily, because few nodes need it.
    const { serveRemoteApi } = await import("../node/api/remote-server.ts");
    await serveRemoteApi({
      ...sharedOptions,
      hosts: tcp,
      listInterfaces,
      tls: settings.tls,
      hasDashboard: settings.hasDashboard,
      api,
      node,
    });
  }
  mkdirSync(dirname(socket), { recursive: true, mode: 0o755 });
  const systemdSocket = activatedSocket.take();
  if (systemdSocket === undefined && settings.hosts.some(({ kind }) => kind === "fd")) {
    throw new SkeinError("BAD_REQUEST", {
      reason: "--host fd://: systemd did not pass a socket; start skeind.socket first",
    });
  }
  const authenticateLocal = createLocalAuthenticator(node);
  await api.listen(systemdSocket ?? socket, authenticateLocal);
  await api.listen(activatedSocket.take() ?? getReadOnlySocketPath(socket), () => readOnlyCaller);
  for (const path of extraSockets) await api.listen(path, authenticateLocal);
  const metrics =
    settings.metricsAddress === "" ? undefined : await serveMetrics(settings.metricsAddress, node, version);
  const hosts = tcp.map(formatHostUrl);
  log.info("API is listening", { version, socket, ...(hosts.length > 0 && { hosts }), stateDir, pid: process.pid });
  await node.resume();
  log.info("skeind started", { ...summarizeNode(node) });
  return {
    async stop() {
      metrics?.close();
      metrics?.closeAllConnections();
      await api.close();
      await node.stop({ handOver: true });
      engine.close();
      await dataplane.stop();
      log.info("skeind stopped");
    },
  };
}

function summarizeNode(node: SwarmNode): Record<string, unknown> {
  const { local, role, nodeId, clusterId } = node.state();
  return { state: local, role, nodeId, clusterId };
}
