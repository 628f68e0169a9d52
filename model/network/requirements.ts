import { getFamily } from "../../base/ip/address.ts";
import type { View } from "../cluster/view.ts";
import { findCondition } from "../node/condition.ts";
import { formatCause } from "../node/condition-message.ts";
import type { Node } from "../node/node.ts";
import { connectsThroughNat, findFallbackManager, getUnreachableReason } from "../node/reachability.ts";
import type { PortConfig, TaskSpec } from "../service/spec.ts";
import { asId, type NodeId } from "../shared/id.ts";
import { minIpv6Mtu } from "./addressing.ts";
import {
  getEncryptionProblem,
  isClusterEncrypted,
  isEncrypted,
  isMeshEncrypted,
  needsEncryption,
} from "./encryption.ts";
import type { Network } from "./network.ts";

interface Requirement {
  appliesTo(spec: TaskSpec, view: View, ports: readonly PortConfig[]): boolean;
  /**
   * If the node does not meet the requirement, returns the reason that `service explain` shows. Otherwise returns
   * undefined.
   */
  check(node: Node): string | undefined;
}

/**
 * The minimum path MTU for dual-stack networks when nodes communicate over IPv6. The kernel does not fragment VXLAN
 * packets over IPv6, so the path must fit IPv6's minimum MTU plus 70 bytes of headers. This does not apply inside
 * WireGuard, where VXLAN runs over IPv4.
 */
const minIpv6PathMtu = minIpv6Mtu + 70;

/** Network requirements that not every node meets. */
const requirements = {
  ipv6: {
    appliesTo: ({ Networks = [] }, view) =>
      Networks.some(({ Target }) => view.network(asId(Target))?.ipv6 !== undefined),
    check: ({ description }) =>
      description?.hasIpv6 === false
        ? "IPv6 is disabled in its kernel; boot the node without ipv6.disable=1"
        : undefined,
  },
  widePath: {
    appliesTo: ({ Networks = [] }, view) =>
      Networks.some(({ Target }) => {
        const network = view.network(asId(Target));
        return network?.ipv6 !== undefined && (isPlaintext(network, view) || !isMeshEncrypted(view.cluster()));
      }),
    check({ dataPathAddress, description }) {
      const mtu = description?.pathMtu ?? minIpv6PathMtu;
      if (getFamily(dataPathAddress) === 4 || mtu >= minIpv6PathMtu) return undefined;
      return `its path MTU is ${mtu}, but dual-stack networks over IPv6 need ${minIpv6PathMtu}; raise the MTU, or encrypt the swarm`;
    },
  },
  encryption: {
    appliesTo: needsEncryption,
    check(node) {
      const problem = getEncryptionProblem(node);
      return problem && `cannot encrypt: ${problem}`;
    },
  },
  reachability: {
    appliesTo: needsDataPath,
    // A node that reaches no other node is handled by `findDataPathFault`.
    check: (node) => (node.description?.meshReach === "none" ? undefined : getUnreachableReason(node)),
  },
  unencryptedPath: {
    appliesTo: (spec, view) =>
      getOverlays(spec, view).some((network) => isPlaintext(network, view)) && isMeshEncrypted(view.cluster()),
    check: (node) =>
      connectsThroughNat(node) && node.description?.localAddress === undefined
        ? `it is behind NAT (${node.status.address}) and can only use encrypted networks; run \`skein swarm update --encrypt\``
        : undefined,
  },
} as const satisfies Record<string, Requirement>;

/**
 * Whether the task uses the path that the reachability probes test. The probes are sent over the routing mesh, so their
 * result is valid for an encrypted network only if the mesh is also encrypted.
 */
export function needsDataPath(spec: TaskSpec, view: View, ports: readonly PortConfig[]): boolean {
  return (
    ports.some(({ PublishMode }) => PublishMode === "ingress") ||
    getOverlays(spec, view).some((network) => !isEncrypted(network) || isMeshEncrypted(view.cluster()))
  );
}

function isPlaintext(network: Network, view: View): boolean {
  return !isEncrypted(network) && !isClusterEncrypted(view.cluster());
}

function getOverlays({ Networks = [] }: TaskSpec, view: View): readonly Network[] {
  return Networks.flatMap(({ Target }) => view.network(asId(Target)) ?? []).filter(({ kind }) => kind === "overlay");
}

type RequirementName = keyof typeof requirements;
/**
 * A network requirement. `{ reachableOr: id }` is the same as `reachability`, but exempts the node with that ID.
 * `{ waitingNodes }` excludes the nodes that wait for their encrypted connection.
 */
export type NetworkRequirement =
  | RequirementName
  | { readonly reachableOr: NodeId }
  | { readonly waitingNodes: readonly NodeId[] };
const names = Object.keys(requirements) as readonly RequirementName[]; // The cast is safe because `requirements` has exactly these keys.

/**
 * Returns the requirements that a node must meet to run the task. The planner passes its own node list as `nodes`,
 * because `view.nodes()` copies every node if the view has uncommitted changes.
 */
export function getNetworkRequirements(
  spec: TaskSpec,
  view: View,
  ports: readonly PortConfig[] = [],
  nodes: () => Iterable<Node> = () => view.nodes(),
): readonly NetworkRequirement[] {
  const waitingNodes = view.cluster()?.encryption?.waitingNodes;
  const required = names
    .filter((name) => requirements[name].appliesTo(spec, view, ports))
    .map((name) => {
      const fallback = name === "reachability" ? findFallbackManager(nodes()) : undefined;
      return fallback === undefined ? name : { reachableOr: fallback.id };
    });
  return waitingNodes !== undefined && needsDataPath(spec, view, ports) ? [...required, { waitingNodes }] : required;
}

/** Returns a reason for each requirement that the node does not meet. */
export function findUnmetRequirements(required: readonly NetworkRequirement[], node: Node): readonly string[] {
  return required.flatMap((name) => {
    if (typeof name === "string") return requirements[name].check(node) ?? [];
    const isWaiting = "waitingNodes" in name && name.waitingNodes.includes(node.id);
    return isWaiting
      ? "it has no encrypted connection to the cluster yet; open WireGuard's port (4790/udp by default), or run `skein doctor`"
      : [];
  });
}

/** Returns the reason why other nodes could not reach the task on this node, which is then the task's last resort. */
export function findDataPathFault(required: readonly NetworkRequirement[], node: Node): string | undefined {
  const needsPath = required.some((name) =>
    typeof name === "string" ? name === "reachability" : "reachableOr" in name && name.reachableOr !== node.id,
  );
  if (!needsPath) return undefined;
  if (node.description?.meshReach === "none") return getUnreachableReason(node);
  const condition = findCondition(node, ({ lastResortFor }) => lastResortFor === "networked");
  return condition && formatCause(condition);
}
