import type { ContainerNetworking } from "../model/network/container-networking.ts";
import type { DoctorStep, ProbeResult } from "../model/network/doctor.ts";
import type { NodeEncryption } from "../model/network/encryption.ts";
import { maxPathMtu, type NodeDescription } from "../model/node/node.ts";
import type { MeshReachability } from "../model/node/reachability.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";
import { listHostNetworks } from "../node/host/networks.ts";
import { createDataPlane, type DataPlane, type DataPlaneOptions } from "../overlay-net/io/data-plane.ts";
import { getAddressBehindNat } from "../overlay-net/io/host/links.ts";
import type { PeerHealth } from "../overlay-net/io/mesh/prober.ts";

/**
 * A data plane that is torn down and replaced when the node leaves a swarm. The data plane cannot simply be stopped,
 * because it provides the network driver, which Docker Engine needs even outside a swarm.
 */
export class ReplaceableDataPlane {
  readonly #options: DataPlaneOptions;
  #dataplane: DataPlane;

  constructor(options: DataPlaneOptions) {
    this.#options = options;
    this.#dataplane = createDataPlane(options);
  }

  /** Forwards calls to the current data plane. */
  readonly current = {
    apply: (assignments: Assignments): Promise<void> => this.#dataplane.apply(assignments),
    diagnose: (step: DoctorStep): Promise<readonly ProbeResult[]> => this.#dataplane.diagnose(step),
    getContainerNetworking: (task: TaskItem, assignments: Assignments): ContainerNetworking =>
      this.#dataplane.getContainerNetworking(task, assignments),
    onEncryption: (listener: (state: NodeEncryption) => void): void => this.#dataplane.encryption.onState(listener),
    onPathMtu: (listener: (mtu: number) => void): void => this.#dataplane.underlay.onOwnMtu(listener),
    onMeshReach: (listener: (reach: MeshReachability) => void): void => this.#dataplane.meshReach.onChange(listener),
    onUnresponsiveBackends: (listener: (addresses: ReadonlySet<string>, isInMinority: boolean) => void): void =>
      this.#dataplane.prober.onUnresponsiveBackends(listener),
    onPeerHealth: (listener: (health: PeerHealth) => void): void => this.#dataplane.prober.onHealth(listener),
    setEngineAvailable: (isAvailable: boolean): void => this.#dataplane.setEngineAvailable(isAvailable),
    onApplied: (listener: () => void): void => this.#dataplane.onApplied(listener),
    onConnectivityChange: (listener: (reason: string | undefined) => void): void =>
      this.#dataplane.onConnectivityChange(listener),
  };

  /**
   * Returns the underlay network fields of the node description. `address` is undefined while the node is still
   * joining.
   */
  async underlay(
    address: string | undefined,
  ): Promise<Pick<NodeDescription, "networks" | "pathMtu" | "localAddress" | "meshReach" | keyof PeerHealth>> {
    const interfaces = await this.#dataplane.underlay.link.refresh();
    const networks = listHostNetworks(interfaces);
    const reach = { meshReach: this.#dataplane.meshReach.reach, ...this.#dataplane.prober.health };
    if (address === undefined) return { networks, pathMtu: maxPathMtu, ...reach };
    const localAddress = getAddressBehindNat(interfaces, address);
    return {
      networks,
      pathMtu: this.#dataplane.underlay.ownMtu(address),
      ...reach,
      ...(localAddress && { localAddress }),
    };
  }

  encryption(): NodeEncryption {
    return this.#dataplane.encryption.state();
  }

  async start(): Promise<void> {
    await this.#dataplane.start();
  }

  /**
   * Removes the swarm's networks and firewall rules from this host, and starts a new data plane to serve as the
   * engine's network driver.
   */
  async replace(): Promise<void> {
    await this.#dataplane.teardown();
    this.#dataplane = createDataPlane(this.#options);
    await this.#dataplane.start();
  }

  /** Stops managing the data plane. Traffic keeps flowing. */
  async stop(): Promise<void> {
    await this.#dataplane.stop();
  }
}
