import type { Manager } from "../../manager/io/manager.ts";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import { mayBeDrill } from "../../model/cluster/generation.ts";
import type { ManagerProbe, ProbedManager } from "../../model/cluster/manager-probe.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { fromServiceError, isCertificateError, isServiceError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";

const probeTimeoutMs = 2_000;

/** Checks whether the other managers are really gone, before a recovery continues without them. */
export async function probeManagers(manager: Manager | undefined, signal: AbortSignal): Promise<ManagerProbe> {
  if (manager === undefined) throw new SkeinError("MANAGER_STARTING", {});
  const { id: ownId, members, leaderAddress, conflict } = manager.raft.status();
  const { state } = manager.store;
  const nodes = [...state.nodes()];
  const probe = async (address: string, node: Node | undefined): Promise<ProbedManager> => {
    const settings = { address, credentials: manager.options.trust.channel(), signal, timeoutMs: probeTimeoutMs };
    const result = await callOnce(managers.ping, {}, settings).then(
      (response) => ({ IsHostUp: true, IsResponding: true, HasLeader: Boolean(response.leaderAddress) }),
      interpretFailure,
    );
    const isOutdated = conflict !== undefined && conflict.outdatedId === node?.manager?.raftId;
    const Hostname = (node && getHostname(node)) || address;
    return { ID: node?.id ?? "", Hostname, Address: address, ...result, ...(isOutdated && { IsOutdated: true }) };
  };
  const cluster = state.cluster();
  const originals = (cluster && mayBeDrill(cluster) && cluster.replacedManagers) || [];
  // Reinstalled servers can have the addresses of the original managers.
  const ownAddresses = [manager.options.address, ...members.map(({ address }) => address)];
  const [Others, Originals] = await Promise.all([
    Promise.all(
      members
        .filter(({ id }) => id !== ownId)
        .map(({ id, address }) =>
          probe(
            address,
            nodes.find((node) => node.manager?.raftId === id),
          ),
        ),
    ),
    Promise.all(
      originals
        .filter(
          ({ nodeId, address }) => !ownAddresses.includes(address) && state.node(nodeId)?.status.state !== "ready",
        )
        .map(({ nodeId, address }) => probe(address, state.node(nodeId))),
    ),
  ]);
  return { IsLeader: manager.isLeader, HasLeader: leaderAddress !== undefined, Others, Originals };
}

function interpretFailure(error: unknown): Pick<ProbedManager, "IsHostUp" | "HasLeader"> {
  const cause = fromServiceError(error);
  // A manager rejects a valid certificate if its cluster continues without this node.
  if (cause instanceof SkeinError && cause.code === "FORBIDDEN") return { IsHostUp: true, HasLeader: true };
  // A refused connection shows that the host is running, although `skeind` is stopped or locked.
  const isRefused = isServiceError(error) && error.details.includes("ECONNREFUSED");
  return { IsHostUp: isRefused || isCertificateError(error), HasLeader: false };
}
