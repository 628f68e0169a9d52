import { abortable } from "../../../base/io/abortable.ts";
import { isListening } from "../../../model/node/description.ts";
import { listeningPortsQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { HostListenerError } from "../../store/published-ports.ts";
import { type LeaderPort, runWithTimeout } from "../controller/controller.ts";

type Port = Pick<LeaderPort, "view" | "queryClientOf" | "onCommit" | "clock">;

const timeoutMs = 3_000;

/**
 * Nodes report their listening ports only every 20 seconds. If a command is rejected for such a port, the nodes check
 * again, and the command is repeated if the port has been released.
 */
export async function retryIfPortReleased<Result>(
  getPort: () => Port,
  signal: AbortSignal,
  submit: () => Promise<Result>,
): Promise<Result> {
  const checked = new Set<number>();
  for (;;) {
    try {
      return await submit();
    } catch (error) {
      if (!(error instanceof HostListenerError) || checked.has(error.port)) throw error;
      checked.add(error.port);
      const leader = getPort();
      const checks = error.nodeIds.map((id) =>
        runWithTimeout(leader.clock, timeoutMs, signal, (within) => isReleased(leader, id, error.port, within)).catch(
          () => false,
        ),
      );
      if ((await Promise.all(checks)).includes(false)) throw error;
    }
  }
}

async function isReleased(leader: Port, id: NodeId, port: number, signal: AbortSignal): Promise<boolean> {
  const [client, ports] = [leader.queryClientOf(id), leader.view().node(id)?.description?.listening ?? []];
  if (!listeningPortsQuery.isSupportedBy(client)) return false;
  const isStored = (): boolean => {
    const node = leader.view().node(id);
    return node === undefined || !isListening(node, port);
  };
  if ((await listeningPortsQuery.send(client, ports, signal)).has(port)) return false;
  // The node has sent its new description before the reply.
  const { promise, resolve } = Promise.withResolvers<void>();
  const stopListening = leader.onCommit(() => isStored() && resolve());
  if (isStored()) resolve();
  await abortable(promise, signal).finally(stopListening);
  return true;
}
