import { connectChannelSocket } from "../../manager/io/rpc/channel-socket.ts";
import { createManagerCredentials } from "../../manager/io/rpc/trust.ts";
import type { Logger } from "../log.ts";
import type { ContainerNetworkKeeper, StartContainerNetworkKeeper, StartWorker } from "../member/worker-handle.ts";
import type { LockedIdentity } from "../state/identity.ts";
import { moveWorkerDirectory } from "../state/worker-directory.ts";
import type { MemoryCredentials } from "./memory-credentials.ts";

export interface LockedWorkerOptions {
  readonly stateDir: string;
  readonly memory: MemoryCredentials;
  readonly startWorker: StartWorker;
  readonly keepContainers: StartContainerNetworkKeeper;
  readonly log: Logger;
}

/**
 * Starts the worker of a manager that is waiting for its unlock key. If the session certificate is available, the
 * worker reports its tasks and receives network changes, so that the tasks keep receiving traffic. If the certificate
 * is missing (for example after a reboot), the node only applies the last known data plane configuration.
 */
export async function startLockedWorker(
  identity: LockedIdentity,
  { stateDir, memory, startWorker, keepContainers, log }: LockedWorkerOptions,
): Promise<ContainerNetworkKeeper> {
  const credentials = memory.read("session");
  if (credentials === undefined) return await keepContainers(identity.nodeId);
  await moveWorkerDirectory(stateDir, "memory", log);
  const channel = createManagerCredentials(credentials);
  // Ignore role and certificate changes until the manager is unlocked, because applying them requires the node's
  // private key.
  const ignore = (): void => undefined;
  const worker = await startWorker({
    identity: () => identity,
    managers: () => identity.managers,
    leader: undefined,
    credentials: () => channel,
    connectChannel: (address) => connectChannelSocket(address, credentials),
    isLocked: true,
    onDesiredRole: ignore,
    onRoots: ignore,
    onCertificateRejected: ignore,
  });
  return {
    get managers() {
      return worker.managers();
    },
    stop: () => worker.stop(),
    leave: () => worker.leave(),
  };
}
