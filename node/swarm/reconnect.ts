import { getErrorMessage } from "../../base/error.ts";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { fromServiceError, isCertificateError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";
import type { Member } from "../member/member.ts";

const pingTimeoutMs = 5_000;

/**
 * Connects this node to a manager at a new address, after a restore or `--force-new-cluster`. Mutual TLS proves that
 * the node and the manager belong to the same swarm. On failure, throws SkeinError and changes nothing.
 */
export async function reconnect(member: Member, address: string, signal: AbortSignal): Promise<void> {
  const fetchLeaderAddress = async (manager: string): Promise<string> => {
    const settings = { address: manager, credentials: member.trust.channel(), signal, timeoutMs: pingTimeoutMs };
    return (await callOnce(managers.ping, {}, settings)).leaderAddress ?? "";
  };
  const [leader, ...currentLeaders] = await Promise.all([
    fetchLeaderAddress(address).catch((error: unknown) => Promise.reject(toConnectError(address, error))),
    // Ignore errors from the previous managers, because they are expected to be unreachable.
    ...member.managerAddresses().map((manager) => fetchLeaderAddress(manager).catch(() => "")),
  ]);
  if (leader === "") throw new SkeinError("NO_LEADER", {});
  // Reject the request if the old cluster still has a leader, so that a test restore cannot take nodes away from the
  // production cluster.
  const current = currentLeaders.find((other) => other !== "" && other !== leader);
  if (current !== undefined) {
    const fix = `if the copy is no drill, run "skein swarm resume" on it, and the previous managers will join it`;
    const reason = `this node's swarm still has a leader at ${current}, and ${address} belongs to a copy of that swarm: ${fix}`;
    throw new SkeinError("CONFLICT", { reason });
  }
  await member.useLeader(leader);
}

function toConnectError(address: string, error: unknown): SkeinError {
  const cause = fromServiceError(error);
  const isRejected =
    isCertificateError(error) || (cause instanceof SkeinError && ["FORBIDDEN", "UNAUTHENTICATED"].includes(cause.code));
  const fix = isRejected
    ? 'If this node joined after the backup, or if the root CA was rotated after the backup, run "skein swarm leave --force" and join again.'
    : "Check that the address is correct and that the firewall allows the port.";
  const reason = `failed to connect to the manager at ${address}: ${getErrorMessage(cause)}. ${fix}`;
  return new SkeinError(isRejected ? "FORBIDDEN" : "UNAVAILABLE", { reason }, error);
}
