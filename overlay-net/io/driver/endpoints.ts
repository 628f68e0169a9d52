import { SkeinError } from "../../../model/shared/error.ts";
import type { Assignments, SelfItem } from "../../../model/task/assignment.ts";
import { findEngineNetwork } from "../../container-networking.ts";
import { getNodeGateway } from "../../ipam/node-index.ts";
import { planGatewayEndpoint } from "../../links/endpoint.ts";
import { linkNames } from "../../links/names.ts";
import type { AddressMapping } from "../../links/uplink.ts";
import type { SandboxResolvers } from "../dns/sandbox-resolvers.ts";
import { listHostLinks } from "../host/links.ts";
import { getTaskLinkSysctls, setSysctls } from "../host/sysctl.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import type { EndpointMtus } from "../mtu/endpoint-mtus.ts";
import type { Sandboxes } from "../nft/sandboxes.ts";
import type { Overlays } from "../overlay/overlays.ts";
import type { AttachmentStore, EndpointRecord, NetworkRecord, OverlayRecord } from "./attachment-store.ts";
import type { EndpointHandler } from "./network-driver.ts";

export interface EndpointDependencies {
  readonly store: AttachmentStore;
  readonly host: NetworkStack;
  readonly overlays: Overlays;
  readonly mtus: EndpointMtus;
  readonly sandboxes: Sandboxes;
  readonly resolvers: SandboxResolvers;
  assignments(): Assignments;
  /** Installs rules so that the VXLAN interfaces accept packets only from cluster nodes. */
  guard(self: SelfItem): Promise<void>;
  /** Reapplies the assignments. Never rejects; failures are retried later. */
  reconcile(): Promise<void>;
  removeUnusedOverlays(): Promise<void>;
}

/** Applies the kernel changes that are needed when the engine connects or disconnects a container. */
export class Endpoints implements EndpointHandler {
  readonly #dependencies: EndpointDependencies;

  constructor(dependencies: EndpointDependencies) {
    this.#dependencies = dependencies;
  }

  async add(endpointId: string, endpoint: EndpointRecord, network: NetworkRecord): Promise<void> {
    const self = this.#requireSelf();
    const mtu = this.#dependencies.mtus.recordNewEndpoint(endpointId, network, self);
    // Removes any interface left over from an earlier attempt that the engine abandoned.
    await this.#removeLink(linkNames.container(endpointId));
    if (network.kind === "gateway") {
      await this.#dependencies.host.change(
        planGatewayEndpoint({ endpointId, address: endpoint.address, mtu }, network.slice),
      );
      setSysctls(getTaskLinkSysctls(linkNames.gateway(endpointId)));
      return;
    }
    await this.#dependencies.guard(self);
    const overlay = this.#dependencies.overlays.get(network.network);
    await overlay.ensure({ ...network, mtu }, self);
    await overlay.addEndpoint({ endpointId, address: endpoint.address, mtu });
  }

  async added(sandbox: string, network: NetworkRecord): Promise<void> {
    const { store, sandboxes, resolvers, reconcile } = this.#dependencies;
    const isConnected = resolvers.isNeededIn(sandbox);
    const isReconnected = [...store.endpoints.values()].some(
      (record) => record.sandbox === sandbox && record.isReconnected,
    );
    sandboxes.expect(sandbox, isConnected || isReconnected);
    if (isConnected) {
      await resolvers.expect(sandbox, sandboxes.ready(sandbox));
      await reconcile(); // Reconcile so that `markTasksWithOtherRoutes` includes the new endpoint.
    }
    if (network.kind === "overlay") await this.setMappings(network);
  }

  async remove(endpointId: string, network: NetworkRecord | undefined): Promise<void> {
    const { store, sandboxes, resolvers, overlays, removeUnusedOverlays } = this.#dependencies;
    sandboxes.keepOnly(store.sandboxes);
    await resolvers.apply();
    if (network?.kind === "overlay") {
      await this.setMappings(network);
      await overlays.get(network.network).removeEndpoint(linkNames.port(endpointId));
    } else {
      // Remove the interface from the host, because the engine has already moved it out of the container.
      await this.#removeLink(network === undefined ? linkNames.container(endpointId) : linkNames.gateway(endpointId));
    }
    await removeUnusedOverlays();
  }

  networkRemoved(): Promise<void> {
    return this.#dependencies.removeUnusedOverlays();
  }

  findNetworkByAddress(address: string): ReturnType<EndpointHandler["findNetworkByAddress"]> {
    return findEngineNetwork(address, this.#dependencies.assignments());
  }

  resolver(): string {
    const self = this.#requireSelf();
    return getNodeGateway(self.meshPool, self.slice);
  }

  /**
   * Sets up outbound NAT for every recorded container that uses this overlay network for its default route. Concurrent
   * calls are safe, because the last call includes every container.
   */
  async setMappings(network: OverlayRecord): Promise<void> {
    const self = this.#requireSelf();
    const mappings = [...this.#dependencies.store.endpoints.values()].flatMap(
      ({ network: id, address, ipv6Address, mesh, sandbox }): readonly [string, AddressMapping][] =>
        mesh === undefined || sandbox === undefined || this.#dependencies.store.getOverlayId(id) !== network.network
          ? []
          : [[mesh, { mesh, address, ...(ipv6Address && { ipv6Address }) }]],
    );
    const mtu = this.#dependencies.mtus.getMtu(network, self);
    const uplink = { ...network, mtu };
    await this.#dependencies.overlays.get(network.network).setMappings([...new Map(mappings).values()], uplink, self);
  }

  #requireSelf(): SelfItem {
    const self = this.#dependencies.store.self;
    if (self === undefined) throw new SkeinError("UNAVAILABLE", { reason: "this node is not part of a swarm yet" });
    return self;
  }

  /** Removes a host interface. The kernel then also removes the other end of the veth pair. */
  async #removeLink(link: string): Promise<void> {
    if (listHostLinks().includes(link))
      await this.#dependencies.host.applyIgnoringMissing([{ do: "deleteLink", link }]);
  }
}
