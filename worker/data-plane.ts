import type { ContainerNetworking } from "../model/network/container-networking.ts";
import type { DoctorStep, ProbeResult } from "../model/network/doctor.ts";
import type { NodeEncryption } from "../model/network/encryption.ts";
import type { NodeDescription } from "../model/node/node.ts";
import type { MeshReachability } from "../model/node/reachability.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";

/** The worker's interface to the node's networking. It is implemented in overlay-net/io. */
export interface DataPlane {
  /**
   * Makes this node's links, neighbor entries, DNS records and nftables rules match the assignments. Calling it again
   * with the same assignments is safe. Rejects if anything could not be applied. Calls never overlap.
   */
  apply(assignments: Assignments): Promise<void>;
  /** Calls the listener after each successful reconcile. After a failed `apply`, the data plane retries automatically. */
  onApplied?(listener: () => void): void;
  /**
   * Returns the networks and DNS servers for the task's container. Throws if the required assignments have not all
   * arrived yet.
   */
  getContainerNetworking(task: TaskItem, assignments: Assignments): ContainerNetworking;
  /** While the engine is unavailable, the data plane answers the queries to the engine's DNS server. */
  setEngineAvailable?(isAvailable: boolean): void;
  /** Runs one step of `skein doctor`. */
  diagnose?(step: DoctorStep): Promise<readonly ProbeResult[]>;
  /**
   * Registers a listener for connectivity changes. If this node has been cut off from the other nodes for a while and
   * repairs have failed, the listener receives the reason. When connectivity is restored, the listener receives
   * undefined.
   */
  onConnectivityChange?(listener: (reason: string | undefined) => void): void;
  /** Calls the listener when this node's public key or its support for encryption may have changed. */
  onEncryption?(listener: (state: NodeEncryption) => void): void;
  /** Calls the listener whenever this node has measured the path MTU to the other nodes. */
  onPathMtu?(listener: (mtu: number) => void): void;
  /** Calls the listener when other nodes start or stop responding on the routing mesh. */
  onMeshReach?(listener: (reach: MeshReachability) => void): void;
  /** Calls the listener when the list of unreachable or lossy peers changes. */
  onPeerHealth?(listener: (health: Pick<NodeDescription, "unreachablePeers" | "lossyPeers">) => void): void;
  /**
   * Registers a listener for the ingress proxy's backends on unresponsive nodes. The listener receives the mesh
   * addresses of these backends whenever they may have changed, and whether most other nodes are unresponsive.
   */
  onUnresponsiveBackends?(listener: (addresses: ReadonlySet<string>, isInMinority: boolean) => void): void;
}

/** A no-op data plane for tests and simulations that need no network. */
export const noopDataPlane: DataPlane = {
  apply: () => Promise.resolve(),
  getContainerNetworking: () => ({ attachments: [], dns: [] }),
};
