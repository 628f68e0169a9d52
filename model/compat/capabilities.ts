import { precondition } from "../../base/error.ts";
import { getHostname } from "../node/description.ts";
import type { Node, NodeDescription } from "../node/node.ts";

/*
 * The capability table lists the features that nodes with an older version of Skein lack. To gate a new feature, add a
 * row with a new `flag`. The row adds the flag to the node description, to its parser and to what skeind reports.
 * A feature that only sends a query needs no row, because each session lists the queries that its node handles: see
 * `NodeQuery.isSupportedBy`.
 */

/** `name` completes the sentence "this version does not support ...". */
const flagged = {
  autolock: { flag: "canLock", name: "autolock" },
  /** The node switches to the new root CA automatically during a CA rotation. */
  caRotation: { flag: "followsRoot", name: "CA rotation" },
  /**
   * Older versions do not support the label value `view`. They would mount the full socket, which grants root access.
   * The flag is that of CA rotation, because every version that supports CA rotation also supports this socket.
   */
  readOnlySocket: { flag: "followsRoot", name: "the read-only Docker socket" },
  heldUpdates: { flag: "holdsUpdates", name: "release commands and canary updates" },
  /**
   * Node-local networks such as macvlan. These versions can also connect a task on a Docker Engine network to overlay
   * networks and the routing mesh.
   */
  localNetworks: { flag: "hasLocalNetworks", name: "node-local networks" },
  /** Older versions would reject such tasks. */
  secretEnv: { flag: "hasSecretEnv", name: "secrets in environment variables" },
  /** An older proxy ignores the options, and an older leader serves no route of a service that has them. */
  routeOptions: { flag: "hasRouteOptions", name: "route options" },
  stackRevisions: { flag: "hasStackRevisions", name: "stack revisions" },
  standby: { flag: "hasStandby", name: "standby copies" },
  /** An older leader would fail such a switch, and could then delete the copy. */
  standbySelection: { flag: "hasStandbySelection", name: "switching to a selected standby copy" },
  /** An older leader would never start the sidecars again. Both capabilities arrived in the same version. */
  sidecarHolds: { flag: "hasStandbySelection", name: "stopping sidecars for a move or a restore" },
  /** An older worker can run a one-off task, but cannot pass the end of the input to its command. */
  oneOffTasks: { flag: "hasOneOffTasks", name: "one-off tasks" },
  /** An older leader would store the follower's address as the address of a relayed node. */
  leaderRelay: { flag: "hasLeaderRelay", name: "relayed sessions" },
  /** An older leader would leave the records unchanged. */
  publicDns: { flag: "hasPublicDns", name: "health-driven DNS" },
  /** An older leader would send no heartbeats. The same version introduced both features. */
  heartbeatAlerts: { flag: "hasPublicDns", name: "heartbeat URLs" },
} as const satisfies Record<string, { flag: string; name: string }>;

/** These capabilities have no flag in skeind's description. A part of the running worker reports a field instead. */
const inferred = {
  encryption: { name: "encryption", isIn: ({ encryption }) => encryption !== undefined },
  httpRoutes: { name: "HTTP routes", isIn: ({ proxy }) => proxy !== undefined },
  imageStore: { name: "pushed images", isIn: ({ hasImageStore }) => hasImageStore === true },
  multipleSubnets: { name: "networks with IPv6 or multiple subnets", isIn: ({ hasIpv6 }) => hasIpv6 !== undefined },
} as const satisfies Record<string, { name: string; isIn(description: NodeDescription): boolean }>;

const capabilities = { ...flagged, ...inferred };

export type Capability = keyof typeof capabilities;
export type CapabilityFlag = (typeof flagged)[keyof typeof flagged]["flag"];
type DescribedNode = Pick<Node, "description">;

/** Returns an object that has `value` under every flag. */
export function mapCapabilityFlags<Value>(value: Value): Record<CapabilityFlag, Value> {
  // The cast is safe because `CapabilityFlag` is derived from the same rows.
  return Object.fromEntries(Object.values(flagged).map(({ flag }) => [flag, value])) as Record<CapabilityFlag, Value>;
}

/** Returns whether the node has reported the capability. Use this to decide whether a node may receive work. */
export function hasCapability(node: DescribedNode | undefined, capability: Capability): boolean {
  // A corrupt record can have a null description, which must not stop the assignments of all nodes.
  if (!node?.description) return false;
  const row = capabilities[capability];
  return "flag" in row ? node.description[row.flag] === true : row.isIn(node.description);
}

/**
 * Returns whether the node is known to lack the capability. Use this to reject a request. A node that has not reported
 * its description yet is assumed to have every capability.
 */
export function lacksCapability(node: DescribedNode, capability: Capability): boolean {
  return node.description !== undefined && !hasCapability(node, capability);
}

/** Returns the Raft members that are known to lack the capability. Each of them may become the leader. */
export function listManagersWithout(nodes: Iterable<Node>, capability: Capability): readonly Node[] {
  return [...nodes].filter((node) => node.manager !== undefined && lacksCapability(node, capability));
}

/** Returns the short reason for a pending task's status. `nodes` is a text such as "2 nodes". */
export function summarizeMissingCapability(capability: Capability, nodes: string): string {
  return `${capabilities[capability].name.replace(/^the /, "")} not supported on ${nodes}`;
}

/** Returns the reason that `skein service explain` shows for a node without the capability. */
export function describeMissingCapability(capability: Capability): string {
  return `this version of Skein does not support ${capabilities[capability].name}: upgrade the node`;
}

/** Throws PRECONDITION if a node is known to lack the capability. `describe` receives the name of that node. */
export function requireCapability(
  nodes: Iterable<DescribedNode & Partial<Pick<Node, "id">>>,
  capability: Capability,
  describe = (name: string): string =>
    `node ${name} runs an older version of Skein that does not support ${capabilities[capability].name}: upgrade it first`,
): void {
  const outdated = [...nodes].find((node) => lacksCapability(node, capability));
  if (outdated === undefined) return;
  throw precondition(describe(getHostname(outdated) || (outdated.id ?? "")));
}
