import { randomInt } from "node:crypto";
import { getFamily, type IpFamily } from "../../../base/ip/address.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { getBothFamilies } from "../../mesh/backends.ts";
import type { ConnectionAction, FailoverPlan } from "../../mesh/failover.ts";
import { encodeTcpPacket, type TcpHeader, tcpFlags } from "../../mesh/packet.ts";
import { encodeAddress } from "../../netlink/address.ts";
import type { TrackedFlow } from "../../netlink/flow.ts";
import { isNamespace } from "../host/namespace.ts";
import { closeSocket, runInNamespace } from "../kernel/ffi.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { openRawSocket, sendDatagram } from "../kernel/probe-sockets.ts";

/**
 * Runs the plan's actions on the connections of the host, and of the containers. `sandboxes` maps each container's
 * namespace to its networks. Failures are logged.
 */
export async function runConnectionActions(
  { actions, desired }: Pick<FailoverPlan, "actions" | "desired">,
  sandboxes: ReadonlyMap<string, readonly NetworkId[]>,
  log: (message: string, error: unknown) => void,
): Promise<void> {
  const all = actions.flatMap((action) =>
    getBothFamilies(action, desired.networks).map((address) => ({ ...action, address })),
  );
  for (const sandbox of [undefined, ...sandboxes.keys()]) {
    const own = all.filter(({ networkId }) =>
      sandbox === undefined ? networkId === undefined : sandboxes.get(sandbox)?.some((id) => id === networkId),
    );
    for (const [family, group] of Map.groupBy(own, ({ address }) => getFamily(address))) {
      await runInSandbox(sandbox, family, group).catch((error: unknown) => {
        if (sandbox === undefined || isNamespace(sandbox)) log("failed to reset the connections to a lost task", error);
      });
    }
  }
}

async function runInSandbox(
  sandbox: string | undefined,
  family: IpFamily,
  actions: readonly ConnectionAction[],
): Promise<void> {
  const operations = new Set(actions.map((action) => `${action.do} ${action.address}`));
  const has = (operation: ConnectionAction["do"], { backend }: TrackedFlow): boolean =>
    operations.has(`${operation} ${backend}`);
  const stack = new NetworkStack(sandbox);
  try {
    const flows = await stack.tcpFlows(family);
    const demoted = flows.filter((flow) => flow.hasReply && flow.address !== flow.backend && has("demote", flow));
    const challenged = flows.filter((flow) => flow.hasReply && has("challenge", flow));
    sendSegments(sandbox, family, [...new Set([...challenged, ...demoted])].map(buildClientChallenge));
    // A client in a container has been reset by now. Its server must also close the connection, and release its locks.
    if (sandbox !== undefined) {
      for (const flow of demoted) await stack.deleteFlow(flow);
      sendSegments(sandbox, family, demoted.map(buildServerChallenge));
    }
    for (const flow of flows) {
      // A direct connection keeps its entry, which marks its next SYN as a repeated one.
      const canRebalance = !flow.hasReply && flow.address !== flow.backend;
      if (has("delete", flow) || (canRebalance && has("rebalance", flow))) await stack.deleteFlow(flow);
    }
  } finally {
    await stack.close();
  }
}

/**
 * A reset is valid only with the connection's exact sequence number, which conntrack does not reveal. But TCP responds
 * to an unexpected SYN with an ACK that contains that number (RFC 5961). Unlike destroying sockets, this also works for
 * clients outside the cluster. The packet is a SYN-ACK, because conntrack would classify a bare SYN as invalid.
 */
function buildClientChallenge({ backend, backendPort, client, clientPort }: TrackedFlow): Segment {
  return { from: backend, fromPort: backendPort, to: client, toPort: clientPort, flags: tcpFlags.syn | tcpFlags.ack };
}

/** The client's kernel has no socket for the server's ACK, and responds with a reset. The flow must have been deleted. */
function buildServerChallenge({ backend, backendPort, client, clientPort }: TrackedFlow): Segment {
  return { from: client, fromPort: clientPort, to: backend, toPort: backendPort, flags: tcpFlags.syn };
}

interface Segment extends Omit<TcpHeader, "sequence"> {
  readonly from: string;
  readonly to: string;
}

function sendSegments(sandbox: string | undefined, family: IpFamily, segments: readonly Segment[]): void {
  if (segments.length === 0) return;
  const socket = runInNamespace(sandbox, () => openRawSocket(family));
  try {
    for (const { from, to, ...header } of segments) {
      const addresses = { from: encodeAddress(from), to: encodeAddress(to) };
      sendDatagram(socket, encodeTcpPacket(addresses, { ...header, sequence: randomInt(2 ** 32) }), to, 0);
    }
  } finally {
    closeSocket(socket);
  }
}
