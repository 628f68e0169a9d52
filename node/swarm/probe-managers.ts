import { SkeinError } from "../../base/error.ts";
import type { Manager } from "../../manager/io/manager.ts";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import type { ManagerProbe } from "../../model/cluster/manager-probe.ts";
import { getHostname } from "../../model/node/description.ts";
import { isCertificateError, isServiceError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";

const probeTimeoutMs = 2_000;

/** Checks whether the other Raft members are really gone, before a recovery continues without them. */
export async function probeManagers(manager: Manager | undefined, signal: AbortSignal): Promise<ManagerProbe> {
  if (manager === undefined) throw new SkeinError("MANAGER_STARTING", {});
  const { id: ownId, members, leaderAddress } = manager.raft.status();
  const nodes = [...manager.store.state.nodes()];
  const others = members
    .filter(({ id }) => id !== ownId)
    .map(async ({ id, address }) => {
      const node = nodes.find((candidate) => candidate.manager?.raftId === id);
      const settings = { address, credentials: manager.options.trust.channel(), signal, timeoutMs: probeTimeoutMs };
      const result = await callOnce(managers.ping, {}, settings).then(
        (response) => ({ IsHostUp: true, HasLeader: Boolean(response.leaderAddress) }),
        (error: unknown) => ({ IsHostUp: isResponse(error), HasLeader: false }),
      );
      return { ID: node?.id ?? "", Hostname: (node && getHostname(node)) || address, Address: address, ...result };
    });
  return { IsLeader: manager.isLeader, HasLeader: leaderAddress !== undefined, Others: await Promise.all(others) };
}

/** A refused connection shows that the host is running, although `skeind` is stopped or locked. */
function isResponse(error: unknown): boolean {
  return isCertificateError(error) || (isServiceError(error) && error.details.includes("ECONNREFUSED"));
}
