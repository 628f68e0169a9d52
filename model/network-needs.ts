import { asId, type NodeId } from "../base/id.ts";
import { familyOf } from "../base/ip/address.ts";
import { hasSeveralSubnets, ipv6MtuMin } from "./addressing.ts";
import { isEncrypted, isMeshEncrypted, needsEncryption, whyCannotEncrypt } from "./encryption.ts";
import { lacksLocalNetworks, needsLocalNetworks } from "./local-network.ts";
import type { Network } from "./network.ts";
import type { Node } from "./node.ts";
import { findFallbackManager, isTranslated, whyUnreachable } from "./node-reach.ts";
import type { PortConfig, TaskSpec } from "./service-spec.ts";
import type { View } from "./view.ts";

interface Need {
  concerns(spec: TaskSpec, view: View, ports: readonly PortConfig[]): boolean;
  /** What `service explain` says of a node that lacks it; undefined for a node that has it. */
  lack(node: Node): string | undefined;
}

/** The kernel fragments no VXLAN packet over IPv6, so the 70 bytes of its headers must fit besides. Inside of WireGuard it runs over IPv4. */
const ipv6PathMin = ipv6MtuMin + 70;

/** What networks may need of a node, and not every node has. */
const needs = {
  subnets: {
    concerns: ({ Networks = [] }, view) => Networks.some(({ Target }) => hasSeveralSubnets(view.network(asId(Target)))),
    lack: ({ description }) =>
      description?.hasIpv6 === undefined
        ? "its version of Skein has no networks with IPv6 or several subnets: upgrade it"
        : undefined,
  },
  ipv6: {
    concerns: ({ Networks = [] }, view) =>
      Networks.some(({ Target }) => view.network(asId(Target))?.ipv6 !== undefined),
    lack: ({ description }) =>
      description?.hasIpv6 === false ? "its kernel has no IPv6: boot it without ipv6.disable=1" : undefined,
  },
  widePath: {
    concerns: ({ Networks = [] }, view) =>
      Networks.some(({ Target }) => {
        const network = view.network(asId(Target));
        return network?.ipv6 !== undefined && !(isEncrypted(network) && isMeshEncrypted(view.cluster()));
      }),
    lack({ dataPathAddress, description }) {
      const mtu = description?.pathMtu ?? ipv6PathMin;
      if (familyOf(dataPathAddress) === 4 || mtu >= ipv6PathMin) return undefined;
      return `its path MTU is ${mtu}, and dual-stack networks over IPv6 need ${ipv6PathMin}: raise it, or encrypt the swarm and the network`;
    },
  },
  encryption: {
    concerns: needsEncryption,
    lack(node) {
      const problem = whyCannotEncrypt(node);
      return problem && `cannot encrypt: ${problem}`;
    },
  },
  reachability: {
    // Probes travel over the mesh, so they say nothing about an encrypted network unless the mesh is encrypted too.
    concerns: (spec, view, ports) =>
      ports.some(({ PublishMode }) => PublishMode === "ingress") ||
      overlaysOf(spec, view).some((network) => !isEncrypted(network) || isMeshEncrypted(view.cluster())),
    lack: whyUnreachable,
  },
  unencryptedPath: {
    concerns: (spec, view) =>
      overlaysOf(spec, view).some((network) => !isEncrypted(network)) && isMeshEncrypted(view.cluster()),
    lack: (node) =>
      isTranslated(node) && node.description?.localAddress === undefined
        ? `it is behind NAT (${node.status.address}), where only encrypted networks reach it: recreate the network, so that it is encrypted`
        : undefined,
  },
  localNetworks: {
    concerns: needsLocalNetworks,
    lack: (node) =>
      lacksLocalNetworks(node) ? "its version of Skein cannot connect tasks to these networks: upgrade it" : undefined,
  },
} as const satisfies Record<string, Need>;

function overlaysOf({ Networks = [] }: TaskSpec, view: View): readonly Network[] {
  return Networks.flatMap(({ Target }) => view.network(asId(Target)) ?? []).filter(({ kind }) => kind === "overlay");
}

type NeedName = keyof typeof needs;
/** The object is the need `reachability` with an exception for one node. */
export type NetworkNeed = NeedName | { readonly reachableOr: NodeId };
const names = Object.keys(needs) as readonly NeedName[]; // The object's own keys.

/** `nodes` lets the planner pass its index, because a draft that has a changed node copies all nodes to list them. */
export function networkNeedsOf(
  spec: TaskSpec,
  view: View,
  ports: readonly PortConfig[] = [],
  nodes: () => Iterable<Node> = () => view.nodes(),
): readonly NetworkNeed[] {
  return names
    .filter((name) => needs[name].concerns(spec, view, ports))
    .map((name) => {
      const fallback = name === "reachability" ? findFallbackManager(nodes()) : undefined;
      return fallback === undefined ? name : { reachableOr: fallback.id };
    });
}

/** A sentence for each of the needs that the node does not meet. */
export function unmetNeeds(wanted: readonly NetworkNeed[], node: Node): readonly string[] {
  return wanted.flatMap((need) => {
    if (typeof need === "string") return needs[need].lack(node) ?? [];
    return need.reachableOr === node.id ? [] : (whyUnreachable(node) ?? []);
  });
}
