import type { ContainerNetworking } from "../model/network/container-networking.ts";
import type { DoctorStep, ProbeResult } from "../model/network/doctor.ts";
import type { NodeEncryption } from "../model/network/encryption.ts";
import type { MeshReachability } from "../model/node/reachability.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";

/** The node's network as the worker uses it; overlay-net/io implements it. */
export interface Dataplane {
  /**
   * Makes this node's links, neighbours, names and rules match the assignments. Level-triggered: may be called again
   * with the same set. Rejects if something could not be applied. Never called twice at once.
   */
  apply(assignments: Assignments): Promise<void>;
  /**
   * The networks and DNS servers for the task's container. Throws while the assignments lack something that they depend
   * on.
   */
  networkingOf(task: TaskItem, assignments: Assignments): ContainerNetworking;
  /** Takes one step of `skein doctor`. */
  diagnose?(step: DoctorStep): Promise<readonly ProbeResult[]>;
  /**
   * Calls the listener with the reason when this node has been cut off from the others for a while and cannot be put
   * right, and with undefined when it is connected again.
   */
  onCutOff?(listener: (reason: string | undefined) => void): void;
  /** Calls the listener when this node's public key, or its ability to encrypt, may have changed. */
  onEncryption?(listener: (state: NodeEncryption) => void): void;
  /** Calls the listener whenever this node has measured its paths to the others. */
  onPathMtu?(listener: (mtu: number) => void): void;
  /** Calls the listener when other nodes start or stop responding on the routing mesh. */
  onMeshReach?(listener: (reach: MeshReachability) => void): void;
}

/** Does nothing: for tests and simulations that need no network. */
export const noDataplane: Dataplane = {
  apply: () => Promise.resolve(),
  networkingOf: () => ({ attachments: [], dns: [] }),
};
