import { rmSync } from "node:fs";
import type { Server } from "node:http";
import { CoalescedJob } from "../../base/io/coalesced-job.ts";
import { awaitAll, runInParallel } from "../../base/io/parallel.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { DoctorStep, ProbeResult } from "../../model/network/doctor.ts";
import type { NetworkId } from "../../model/shared/id.ts";
import type { Assignments, TaskItem } from "../../model/task/assignment.ts";
import { driverName, getContainerNetworking } from "../container-networking.ts";
import { computeDesiredState, type DesiredDataPlane, getVxlanInnerMtu } from "../desired-state.ts";
import { NameserverHealth } from "../dns/nameserver-order.ts";
import { dockerDefaultNameservers } from "../dns/resolv-conf.ts";
import { buildZone, type Zone } from "../dns/zone.ts";
import { getNodeGateway } from "../ipam/node-index.ts";
import type { FailoverPlan } from "../mesh/failover.ts";
import { raiseMeshMtuForIpv6 } from "../mesh/ipv6.ts";
import { isMeshAddress } from "../nft/host-rules.ts";
import { getVirtualServices, type VirtualService } from "../nft/vip-rules.ts";
import { getMeshMtu, getTunnelNamespacePath } from "../wireguard/tunnel.ts";
import { Resolver } from "./dns/resolver.ts";
import { SandboxResolvers } from "./dns/sandbox-resolvers.ts";
import type { Doctor } from "./doctor/doctor.ts";
import { DriftMonitor } from "./drift-monitor.ts";
import { AttachmentStore } from "./driver/attachment-store.ts";
import { EndpointRepair } from "./driver/endpoint-repair.ts";
import { Endpoints } from "./driver/endpoints.ts";
import { removeEngineNetworks } from "./driver/engine-networks.ts";
import { createIpamDriver } from "./driver/ipam-driver.ts";
import { createNetworkDriver } from "./driver/network-driver.ts";
import { markTasksWithOtherRoutes } from "./driver/other-routes.ts";
import { listenAsPlugin } from "./driver/plugin-server.ts";
import { recoverEndpoints } from "./driver/recover-endpoints.ts";
import { removeEndpointLinks, removeStaleEndpoints } from "./driver/stale-endpoints.ts";
import { leaveFirewalldZone } from "./host/firewalld.ts";
import { disallowForwarding } from "./host/forward-rules.ts";
import { createHostForwarding, Forwarding } from "./host/forwarding.ts";
import { listHostLinks } from "./host/links.ts";
import { isNamespace } from "./host/namespace.ts";
import { repairHostSysctls } from "./host/sysctl-repair.ts";
import { VxlanSource } from "./host/vxlan-source.ts";
import { ChangeWatch, type HostChanges } from "./kernel/change-watch.ts";
import { NetworkStack } from "./kernel/network-stack.ts";
import { probeByConnecting } from "./mesh/connect-probe.ts";
import { runConnectionActions } from "./mesh/connections.ts";
import { HostIpv6 } from "./mesh/host-ipv6.ts";
import { Mesh } from "./mesh/mesh.ts";
import { Prober } from "./mesh/prober.ts";
import { MeshReachabilityMonitor } from "./mesh/reachability.ts";
import { EndpointMtus } from "./mtu/endpoint-mtus.ts";
import { Underlay } from "./mtu/underlay.ts";
import { Sandboxes } from "./nft/sandboxes.ts";
import { Overlays } from "./overlay/overlays.ts";
import { SubnetRoutes } from "./overlay/subnet-routes.ts";
import { Encryption, type MemoryKeys } from "./wireguard/encryption.ts";

export interface DataPlaneOptions {
  /** The directory that holds the network records, the endpoint records and the network namespace mounts. */
  readonly stateDir: string;
  /** The alternative to storing the WireGuard keys in `stateDir`. */
  readonly memoryKeys?: MemoryKeys;
  /** The engine's plugin directory, usually "/run/docker/plugins". */
  readonly pluginDir: string;
  /** The Docker Engine socket. It is used to recover endpoints. teardown() also uses it to remove Skein's networks. */
  readonly engineSocket?: string;
  /** The file that lists the nameservers for external names. Defaults to "/etc/resolv.conf". */
  readonly resolvConf?: string;
  readonly log: (message: string, error?: unknown) => void;
}

/** This node's data plane: VXLANs, nftables rules, the DNS resolver and the Docker network driver. */
export interface DataPlane {
  readonly encryption: Pick<Encryption, "state" | "onState">;
  readonly underlay: Pick<Underlay, "link" | "ownMtu" | "onOwnMtu">;
  readonly meshReach: Pick<MeshReachabilityMonitor, "reach" | "onChange">;
  readonly prober: Pick<Prober, "health" | "onHealth" | "onUnresponsiveBackends">;
  /** Starts the `skein` network and IPAM drivers. Must be called before the engine starts any container. */
  start(): Promise<void>;
  /**
   * Updates the kernel and the DNS resolver to match the assignments, and resolves when the update is complete. If
   * calls overlap, the latest assignments are applied. Failures are retried automatically.
   */
  apply(assignments: Assignments): Promise<void>;
  /** Calls the listener after each successful reconcile, including automatic retries. */
  onApplied(listener: () => void): void;
  /** Returns the network configuration for a task's container. Throws SkeinError if a network is not assigned yet. */
  getContainerNetworking(task: TaskItem, assignments: Assignments): ContainerNetworking;
  /** Runs one step of `skein doctor`. */
  diagnose(step: DoctorStep): Promise<readonly ProbeResult[]>;
  /**
   * Registers a listener for loss of connectivity. When the data plane has been broken for a while and cannot be
   * repaired, the listener receives the reason. When the data plane recovers, the listener receives undefined. A
   * failure to apply new assignments does not trigger the listener, because apply() reports that failure.
   */
  onConnectivityChange(listener: (reason: string | undefined) => void): void;
  /** While the engine is unavailable, the data plane answers the queries to the engine's DNS server. */
  setEngineAvailable(isAvailable: boolean): void;
  /** Stops managing the data plane. Kernel state stays in place, so traffic keeps flowing. */
  stop(): Promise<void>;
  /**
   * Removes all of Skein's networks, rules and files when the node leaves the swarm. The containers must be removed
   * first. The instance cannot be used afterwards.
   */
  teardown(): Promise<void>;
}

const maxConcurrency = 4;

export function createDataPlane(options: DataPlaneOptions): DataPlane {
  return new KernelDataPlane(options);
}

class KernelDataPlane implements DataPlane {
  readonly encryption: Encryption;
  readonly #options: DataPlaneOptions;
  readonly #store: AttachmentStore;
  readonly #host = new NetworkStack();
  readonly #vxlanSource = new VxlanSource(this.#host);
  readonly underlay: Underlay;
  readonly meshReach: MeshReachabilityMonitor;
  readonly #endpointMtus: EndpointMtus;
  readonly #endpointRepair: EndpointRepair;
  readonly #endpoints: Endpoints;
  readonly #overlays: Overlays;
  readonly #mesh: Mesh;
  readonly #ipv6: HostIpv6;
  readonly #sandboxes: Sandboxes;
  readonly #subnetRoutes: SubnetRoutes;
  readonly #resolver: Resolver;
  readonly #sandboxResolvers: SandboxResolvers;
  readonly prober: Prober;
  readonly #forwarding = new Forwarding(createHostForwarding((message, error) => this.#options.log(message, error)));
  readonly #reconciler = new CoalescedJob(() => this.#reconcile());
  readonly #shutdown = new AbortController();
  readonly #driftMonitor: DriftMonitor;
  #monitoring: Promise<void> = Promise.resolve();
  /** Watches the host for network changes while the drift monitor runs. */
  #watch: ChangeWatch | undefined;
  #doctor: Doctor | undefined;
  #plugin: Server | undefined;
  #assignments: Assignments = new Map();
  #desired: DesiredDataPlane | undefined;
  /** Caches the virtual services derived from `desired`, keyed by a container's set of networks. */
  #services:
    | { readonly desired: DesiredDataPlane; readonly byNetworks: Map<string, readonly VirtualService[]> }
    | undefined;
  readonly #firstZone = Promise.withResolvers<Zone>();
  #lastZone: Zone | undefined;
  #zone: Promise<Zone> = this.#firstZone.promise;
  /** The invalid items in the last assignments. They are remembered so that each item is logged only once. */
  #invalidItems: ReadonlySet<string> = new Set();
  #hasRemovedStaleEndpoints = false;
  #hasRecoveredEndpoints = false;

  constructor(options: DataPlaneOptions) {
    this.#options = options;
    this.#store = new AttachmentStore(options.stateDir);
    this.#driftMonitor = new DriftMonitor(
      {
        assignments: () => this.#assignments,
        reconcile: () => this.#reconciler.request(),
        poll: () => this.#pollHost(),
        repairSysctls: () => this.#repairSysctls(),
        runFullCheck: (changes) => this.#runFullCheck(changes),
      },
      options.log,
    );
    this.encryption = new Encryption({
      host: this.#host,
      directory: `${options.stateDir}/wireguard`,
      keyDir: `${options.stateDir}/keys`,
      memoryKeys: options.memoryKeys,
      log: options.log,
      isAttached: () => this.#store.hasEncryptedAttachments,
    });
    const wireguard = (): Promise<NetworkStack> => this.encryption.namespace();
    this.#overlays = new Overlays(`${options.stateDir}/netns`, {
      wireguard,
      host: this.#host,
      source: this.#vxlanSource,
      listen: (namespace, getMeshAddress) => this.#resolver.listenIn(namespace, getMeshAddress),
    });
    this.#mesh = new Mesh({ host: this.#host, wireguard, attached: () => this.#getAttachedVnis() });
    this.#ipv6 = new HostIpv6(this.#host, options);
    this.#sandboxes = new Sandboxes({
      log: options.log,
      getServices: (sandbox) => this.#getServices(sandbox),
    });
    // The drift monitor logs and retries failures.
    const onChange = (): void => void this.#reconciler.request().catch(() => {});
    this.prober = new Prober({ log: options.log, onChange });
    this.meshReach = new MeshReachabilityMonitor({
      probe: probeByConnecting,
      now: () => performance.now(),
      log: options.log,
    });
    const tunnel = getTunnelNamespacePath(`${options.stateDir}/wireguard`);
    this.underlay = new Underlay({ log: options.log, signal: this.#shutdown.signal, tunnel, onChange });
    this.#endpointMtus = new EndpointMtus(this.#store, this.#overlays, this.underlay);
    this.#endpointRepair = new EndpointRepair(this.#store, this.#overlays, this.#host);
    this.#sandboxResolvers = new SandboxResolvers({
      store: this.#store,
      zone: () => this.#zone,
      handleQuery: (...query) => this.#resolver.handleQuery(...query),
      log: options.log,
    });
    this.#endpoints = new Endpoints({
      store: this.#store,
      host: this.#host,
      overlays: this.#overlays,
      mtus: this.#endpointMtus,
      sandboxes: this.#sandboxes,
      resolvers: this.#sandboxResolvers,
      assignments: () => this.#assignments,
      guard: (self) => this.#mesh.guard(this.#desired ?? { self, peers: [], networks: new Map() }),
      reconcile: () => this.#reconciler.request().catch(() => {}),
      removeUnusedOverlays: () => this.#removeUnusedOverlays(),
    });
    this.#subnetRoutes = new SubnetRoutes({
      store: this.#store,
      getOverlay: ({ network }) => this.#overlays.get(network),
      log: options.log,
    });
    this.#resolver = new Resolver({
      resolvConf: options.resolvConf ?? "/etc/resolv.conf",
      fallback: dockerDefaultNameservers,
      health: new NameserverHealth(),
      isSkeinResolver: (address) => this.#isInMeshSubnet(address),
      zone: () => this.#zone,
      ready: (client) => this.#waitForRules(client),
      hasOtherEgress: (client) => this.#store.hasOtherEgress(client),
    });
  }

  async start(): Promise<void> {
    const { pluginDir, log } = this.#options;
    const methods = {
      "/Plugin.Activate": () => ({ Implements: ["NetworkDriver", "IpamDriver"] }),
      ...createNetworkDriver(this.#store, this.#endpoints),
      ...createIpamDriver((address) => this.#isInMeshSubnet(address)),
    };
    await this.#sandboxes.start();
    this.#plugin = await listenAsPlugin({ directory: pluginDir, name: driverName, methods, log });
    await this.#resumeResolver();
    this.#monitoring = this.#monitorDrift();
  }

  apply(assignments: Assignments): Promise<void> {
    this.#assignments = assignments;
    this.#store.migrate(assignments);
    return this.#reconciler.request().catch((error: unknown) => {
      // The caller relies on the drift monitor to retry after a failure. Request that retry even if the failure
      // happened before the kernel was changed.
      this.#driftMonitor.markApplying();
      throw error;
    });
  }

  getContainerNetworking(task: TaskItem, assignments: Assignments): ContainerNetworking {
    return getContainerNetworking(task, assignments);
  }

  onApplied(listener: () => void): void {
    this.#driftMonitor.onApplied(listener);
  }

  onConnectivityChange(listener: (reason: string | undefined) => void): void {
    this.#driftMonitor.onConnectivityChange(listener);
  }

  setEngineAvailable(isAvailable: boolean): void {
    this.#sandboxResolvers.setEngineAvailable(isAvailable);
  }

  async diagnose(step: DoctorStep): Promise<readonly ProbeResult[]> {
    const { Doctor } = await import("./doctor/doctor.ts");
    this.#shutdown.signal.throwIfAborted();
    const parts = { ...this.#options, host: this.#host, store: this.#store };
    this.#doctor ??= new Doctor({
      ...parts,
      desired: () => this.#desired,
      waitUntilApplied: () => this.#firstZone.promise.then(() => this.#reconciler.idle()),
      signal: this.#shutdown.signal,
      isSkeinResolver: (address) => this.#isInMeshSubnet(address),
    });
    return await this.#doctor.runStep(step);
  }

  async stop(): Promise<void> {
    this.#shutdown.abort();
    await this.#closePlugin(); // The plugin server is closed first, because in-flight plugin calls need the other components.
    await this.#monitoring;
    await this.prober.stop();
    await this.#reconciler.idle();
    await this.underlay.idle();
    this.#ipv6.stop();
    await this.#doctor?.close();
    await this.#sandboxes.stop();
    await this.#sandboxResolvers.close();
    await this.#overlays.close();
    await this.encryption.close();
    await this.#resolver.close();
    await this.#host.close();
    this.#store.close();
  }

  async teardown(): Promise<void> {
    const { engineSocket, stateDir } = this.#options;
    this.#shutdown.abort();
    await this.#monitoring;
    await this.#reconciler.idle();
    // The Docker Engine calls the network driver for each network that it removes, so remove the networks before
    // stopping the driver.
    if (engineSocket !== undefined) await removeEngineNetworks(engineSocket);
    await this.stop();
    await removeEndpointLinks(this.#host);
    await this.#overlays.removeAll();
    await this.#ipv6.remove();
    await this.#mesh.remove((this.#desired?.self ?? this.#store.self)?.meshPool);
    await this.encryption.remove();
    await disallowForwarding();
    await leaveFirewalldZone().catch((error: unknown) =>
      this.#options.log("failed to remove interfaces from the firewalld zone", error),
    );
    await this.#host.close();
    rmSync(stateDir, { recursive: true, force: true });
  }

  /**
   * Starts the resolver before the first assignments arrive, because running tasks keep sending queries while skeind
   * restarts.
   */
  async #resumeResolver(): Promise<void> {
    const self = this.#store.self;
    if (self === undefined) return;
    // After a reboot, listening fails because the address does not exist yet. apply() later creates the address and
    // starts the resolver.
    await this.#resolver.listen(getNodeGateway(self.meshPool, self.slice)).catch(() => {});
  }

  async #reconcile(): Promise<void> {
    this.#driftMonitor.markActive();
    const assignments = this.#assignments;
    const mtu = this.underlay.updatePeers(assignments);
    const assignedState = this.#computeDesired(mtu);
    if (assignedState === undefined) return;
    this.#driftMonitor.markApplying();
    const plan = this.prober.plan(markTasksWithOtherRoutes(assignedState, this.#store), assignments);
    const reachableState = plan.desired;
    const { self } = reachableState;
    // Update DNS first. It needs no kernel changes, and after a restart the tasks are already sending queries.
    this.#lastZone = buildZone(reachableState, this.#lastZone);
    this.#zone = Promise.resolve(this.#lastZone);
    this.#firstZone.resolve(this.#zone);
    await this.#store.setSelf(self);
    if (!this.#hasRemovedStaleEndpoints) await removeStaleEndpoints(this.#store, this.#overlays, this.#host);
    this.#hasRemovedStaleEndpoints = true;
    const isBehindNat = await this.#vxlanSource.isBehindNat(self.dataPathAddress);
    const desired = { ...reachableState, self: { ...self, isBehindNat } };
    this.#desired = desired;
    await this.#removeUnusedOverlays(); // Unused overlays are removed first, because their VXLAN identifiers may have been reassigned to other networks.
    await this.#mesh.guard(desired);
    // A bridge silently drops frames that exceed the MTU of its VXLAN, so the containers get the lower MTU first.
    if (self.encryption?.phase === "probing") await this.#endpointMtus.check(desired);
    const mesh = async (): Promise<void> => {
      const listen = (): Promise<number> => this.#resolver.listen(getNodeGateway(self.meshPool, self.slice));
      await this.#mesh.apply(
        desired,
        raiseMeshMtuForIpv6(desired, getMeshMtu(self, getVxlanInnerMtu(mtu, self))),
        listen,
      );
      if (!this.#shutdown.signal.aborted) this.prober.watch(plan);
      await this.#ipv6.apply(desired);
    };
    await awaitAll([
      this.encryption.apply(desired),
      mesh(),
      this.#applyOverlays(desired),
      this.#sandboxes.apply(this.#store.sandboxes),
      this.#sandboxResolvers.apply(),
      this.#forwarding.ensure(),
    ]).finally(() => this.#runConnectionActions(plan));
    await this.encryption.removeIfUnused();
    this.encryption.phase.setApplied(desired);
    this.#driftMonitor.markApplied(assignments);
  }

  async #runConnectionActions(plan: FailoverPlan): Promise<void> {
    if (plan.actions.length === 0) return;
    const sandboxes = new Map(this.#store.sandboxes.map((sandbox) => [sandbox, this.#getNetworks(sandbox)]));
    await runConnectionActions(plan, sandboxes, this.#options.log);
  }

  /** Computes the desired state, and logs each invalid item once. */
  #computeDesired(mtu: number): DesiredDataPlane | undefined {
    const invalidItems = new Set<string>();
    const desired = computeDesiredState(this.#assignments, mtu, (message) => invalidItems.add(message));
    for (const invalidItem of invalidItems) if (!this.#invalidItems.has(invalidItem)) this.#options.log(invalidItem);
    this.#invalidItems = invalidItems;
    return desired;
  }

  async #applyOverlays(desired: DesiredDataPlane): Promise<void> {
    await runInParallel([...desired.networks.values()], maxConcurrency, async (network) => {
      const overlay = this.#overlays.get(network.id);
      await overlay.ensure(network, desired.self);
      await overlay.setRemotes(network, desired);
    });
    // Update the NAT mappings of every network that has containers attached, even if the network is no longer assigned.
    const networksInUse = new Map(
      [...this.#store.endpoints.values()].map(({ network }) => [network, this.#store.network(network)]),
    );
    for (const network of networksInUse.values())
      if (network?.kind === "overlay") await this.#endpoints.setMappings(network);
  }

  async #removeUnusedOverlays(): Promise<void> {
    const desired = this.#desired;
    if (desired === undefined) return; // Unused overlays cannot be identified until the first assignments have arrived.
    const attachedNetworkIds = new Set(
      [...this.#store.endpoints.values()].map(({ network }) => this.#store.getOverlayId(network)),
    );
    await this.#overlays.removeUnless((id) => desired.networks.has(id) || attachedNetworkIds.has(id));
  }

  async #monitorDrift(): Promise<void> {
    this.#watch = new ChangeWatch(this.#host);
    await this.#driftMonitor.run(this.#shutdown.signal);
    this.#watch.close();
  }

  async #pollHost(): Promise<HostChanges | undefined> {
    if (this.#desired === undefined || this.#watch === undefined) return undefined;
    await this.#recoverEndpoints();
    await this.#endpointMtus.check(this.#desired);
    await this.#subnetRoutes.apply(this.#desired);
    if (this.encryption.isDue()) await this.#reconciler.request();
    const changes = await this.#watch.pollChanges(this.underlay.link.last);
    if (changes.network) await this.underlay.link.refresh();
    this.underlay.check(this.#desired, changes.network);
    this.#forwarding.recordChanges(changes);
    void this.encryption.phase.probe();
    void this.meshReach.check(this.#desired); // Never rejects.
    await this.#endpointRepair.check(changes.network);
    return changes;
  }

  async #runFullCheck({ network, rules }: HostChanges): Promise<void> {
    await this.#forwarding.check();
    const isIntact = await this.#mesh.isIntact();
    if (!isIntact) this.#mesh.invalidate();
    if (network) await this.#overlays.invalidate();
    if ((await this.#vxlanSource.hasAddressAppeared()) || network || !isIntact) await this.#reconciler.request();
    await this.#ipv6.check(rules);
  }

  #repairSysctls(): void {
    const namespaces = this.#overlays.existing.map((id) => this.#overlays.get(id).path).filter(isNamespace);
    const repairedSysctls = [...new Set(repairHostSysctls(namespaces))];
    if (repairedSysctls.length > 0)
      this.#options.log(`restored sysctls that another process changed: ${repairedSysctls.slice(0, 10).join(", ")}`);
  }

  /** Runs only once per process, because endpoint records can be lost only while skeind is not running. */
  async #recoverEndpoints(): Promise<void> {
    const { engineSocket } = this.#options;
    if (this.#hasRecoveredEndpoints || engineSocket === undefined) return;
    const ports = await Promise.all(this.#overlays.existing.map((id) => this.#overlays.get(id).linkNames()));
    const links = [...listHostLinks(), ...ports.flatMap((names) => [...names])];
    if (await recoverEndpoints(this.#store, engineSocket, links)) await this.#reconciler.request();
    this.#hasRecoveredEndpoints = true;
  }

  #getServices(sandbox: string): readonly VirtualService[] | undefined {
    const desired = this.#desired;
    if (desired === undefined) return undefined;
    if (this.#services?.desired !== desired) this.#services = { desired, byNetworks: new Map() };
    const networks = this.#getNetworks(sandbox);
    const { byNetworks } = this.#services;
    const services = byNetworks.get(networks.join()) ?? getVirtualServices(desired.networks, networks, desired);
    byNetworks.set(networks.join(), services);
    return services;
  }

  #getNetworks(sandbox: string): readonly NetworkId[] {
    const endpoints = [...this.#store.endpoints.values()].filter((endpoint) => endpoint.sandbox === sandbox);
    return endpoints.flatMap((endpoint) => this.#store.getOverlayId(endpoint.network) ?? []).sort();
  }

  /** Returns the VXLAN identifiers of the networks that have containers attached. */
  #getAttachedVnis(): readonly number[] {
    const networks = [...this.#store.endpoints.values()].map(({ network }) => this.#store.network(network));
    return networks.flatMap((network) => (network?.kind === "overlay" ? [network.vni] : []));
  }

  /**
   * Waits until the nftables rules exist in the container whose mesh address is `client`. Also adds the container's
   * subnet routes, because a DNS query usually precedes a connection.
   */
  async #waitForRules(client: string): Promise<void> {
    const sandbox = this.#store.findSandbox(client);
    if (sandbox === undefined) return;
    await this.#sandboxes.ready(sandbox);
    if (this.#desired !== undefined) await this.#subnetRoutes.apply(this.#desired, sandbox);
  }

  #isInMeshSubnet(address: string): boolean {
    const { self } = this.#store;
    return self !== undefined && isMeshAddress(address, { self, peers: this.#desired?.peers ?? [] });
  }

  async #closePlugin(): Promise<void> {
    const server = this.#plugin;
    this.#plugin = undefined;
    if (server !== undefined) await new Promise<void>((resolve) => void server.close(() => resolve()));
  }
}
