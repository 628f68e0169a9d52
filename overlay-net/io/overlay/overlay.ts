import type { SelfItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../../desired-state.ts";
import { type Endpoint, planOverlayEndpoint } from "../../links/endpoint.ts";
import { linkNames } from "../../links/names.ts";
import {
  getOverlayPeers,
  getReturnPeers,
  type OverlaySetup,
  overlayLinks,
  planOverlaySetup,
} from "../../links/overlay.ts";
import { buildPeerTable, diffPeerTable, observePeerTable, type PeerTable } from "../../links/peer-table.ts";
import { buildNotrackRules } from "../../links/subnet-routes.ts";
import type { AddressMapping, UplinkNetwork } from "../../links/uplink.ts";
import { hasPrimary } from "../../mesh/detours.ts";
import { buildReturnPathElements, buildReturnPathRules } from "../../nft/return-path-rules.ts";
import { ensureNamespace, isNamespace, removeNamespace } from "../host/namespace.ts";
import { getIpv6Sysctls, setSysctls } from "../host/sysctl.ts";
import type { VxlanSource } from "../host/vxlan-source.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { applyIfSupported } from "../nft/optional-table.ts";
import { SerialQueue } from "../serial-queue.ts";
import { forwardingSysctls, Uplink, type UplinkOptions } from "./uplink.ts";

export interface OverlaySettings {
  readonly vni: number;
  readonly mtu: number;
  readonly isEncrypted?: boolean;
  readonly followsCluster?: true;
  /** Set for a dual-stack network. */
  readonly ipv6?: object;
}

/** Dependencies shared by all overlays on a node. */
export interface OverlayContext extends Pick<UplinkOptions, "host" | "listen"> {
  /** Returns WireGuard's namespace. */
  readonly wireguard: () => Promise<NetworkStack>;
  readonly source: Pick<VxlanSource, "isBehindNat">;
}

/** One overlay network on this node: a network namespace with a bridge and a VXLAN. Each local task has a port on the bridge. */
export class Overlay {
  readonly #directory: string;
  readonly #name: string;
  readonly #context: OverlayContext;
  readonly #queue = new SerialQueue();
  #stack: NetworkStack | undefined;
  #uplink: Uplink | undefined;
  /** The arguments of the last setMappings() call. */
  #mappings: Parameters<Uplink["set"]> | undefined;
  /** The kernel state after the last successful change. Undefined if the state must be read from the kernel again. */
  #appliedSettings: string | undefined;
  #vxlans: OverlaySetup["vxlans"] = {};
  /** The VXLAN that `#table` describes. */
  #sender: string | undefined;
  #table: PeerTable | undefined;
  /** The serialized tasks and nodes that were last applied. */
  #remotes: string | undefined;
  #isTransit: boolean | undefined;
  #returnPath: { readonly nodeIndex: number; readonly isSupported: boolean } | undefined;
  /** The gateway addresses for which routing has already been enabled. */
  #routedGateways: string | undefined;

  constructor(directory: string, name: string, context: OverlayContext) {
    this.#directory = directory;
    this.#name = name;
    this.#context = context;
  }

  get path(): string {
    return `${this.#directory}/${this.#name}`;
  }

  get isIdle(): boolean {
    return this.#queue.isIdle;
  }

  /** Creates or repairs the namespace, so that ports can be added. */
  ensure(settings: OverlaySettings, self: SelfItem): Promise<void> {
    return this.#queue.run(() => this.#ensure(settings, self));
  }

  /** Creates the interfaces of a local task's endpoint. The namespace must exist. */
  addEndpoint(endpoint: Endpoint): Promise<void> {
    return this.#queue.run(async () => {
      const links = planOverlayEndpoint(endpoint, this.path);
      await this.#context.host.change(links.host);
      await this.#getStack().change(links.namespace);
    });
  }

  async removeEndpoint(port: string): Promise<void> {
    await this.#queue.run(async () => {
      if (isNamespace(this.path)) await this.#getStack().applyIgnoringMissing([{ do: "deleteLink", link: port }]);
    });
  }

  /** Sets the remote tasks and nodes that are reachable on this overlay. */
  setRemotes(network: DesiredNetwork, desired: DesiredDataPlane): Promise<void> {
    return this.#queue.run(() => this.#setRemotes(network, desired));
  }

  /**
   * Sets the local tasks whose outbound traffic goes through this overlay. If several calls are queued, each applies
   * the latest arguments.
   */
  setMappings(mappings: readonly AddressMapping[], network: UplinkNetwork, self: SelfItem): Promise<void> {
    this.#mappings = [mappings, network, self];
    return this.#queue.run(async () => {
      const latestArguments = this.#mappings ?? [mappings, network, self];
      if (!isNamespace(this.path) || (latestArguments[0].length === 0 && this.#uplink === undefined)) return;
      this.#uplink ??= new Uplink({ ...this.#context, own: this.#getStack(), namespace: this.path });
      await this.#uplink.set(...latestArguments);
    });
  }

  /** Makes the bridge route packets between the containers on this network. See subnet-routes.ts. */
  enableRouting(gateways: readonly string[]): Promise<void> {
    return this.#queue.run(async () => {
      if (this.#routedGateways === gateways.join()) return;
      const stack = this.#getStack();
      await stack.nft(buildNotrackRules(gateways));
      await stack.change(gateways.map((address) => ({ do: "addAddress", link: linkNames.bridge, address })));
      setSysctls(forwardingSysctls, this.path);
      this.#routedGateways = gateways.join();
    });
  }

  /** Invalidates the cached kernel state, because another process may have changed it. */
  async invalidate(): Promise<void> {
    await this.#queue.run(async () => {
      this.#clearCache();
      this.#uplink?.invalidate();
    });
  }

  /** Closes this process's connections and listeners. The network stays in place. */
  close(): Promise<void> {
    return this.#queue.run(() => this.#close());
  }

  remove(): Promise<void> {
    return this.#queue.run(async () => {
      await this.#close(); // Close the connections first, because an open connection would keep the namespace alive.
      await removeNamespace(this.path);
    });
  }

  /** The names of the interfaces in the namespace. */
  async linkNames(): Promise<ReadonlySet<string>> {
    return new Set(isNamespace(this.path) ? (await this.#getStack().links()).map((link) => link.name) : []);
  }

  async #ensure(settings: OverlaySettings, self: SelfItem): Promise<void> {
    const isBehindNat = await this.#context.source.isBehindNat(self.dataPathAddress);
    const serializedSettings = JSON.stringify([
      settings.vni,
      settings.mtu,
      self.dataPathAddress,
      self.dataPathPort,
      self.slice,
      isBehindNat,
      self.encryption?.phase,
    ]);
    if (this.#appliedSettings === serializedSettings && isNamespace(this.path)) return;
    // If another process has removed the namespace, any open connections refer to the old namespace and must be closed.
    if (!isNamespace(this.path)) await this.#close();
    this.#clearCache();
    const namespace = await ensureNamespace(this.#directory, this.#name);
    const stack = this.#getStack();
    const setup = planOverlaySetup(settings, { ...self, isBehindNat }, { namespace, links: await stack.links() });
    await stack.change(setup.before);
    await this.#context.host.change(setup.host);
    if (setup.tunnel.length > 0) await (await this.#context.wireguard()).change(setup.tunnel);
    await stack.change(setup.after);
    this.#vxlans = setup.vxlans;
    if (settings.ipv6 !== undefined) setSysctls(getIpv6Sysctls(linkNames.bridge, true), namespace);
    this.#appliedSettings = serializedSettings;
  }

  async #setRemotes(network: DesiredNetwork, { self, peers: nodes }: DesiredDataPlane): Promise<void> {
    const vxlan = this.#vxlans[network.isEncrypted === true ? "tunnel" : "host"];
    // Tunnel addresses on the host's VXLAN would send plaintext over the default route.
    if (vxlan === undefined) throw new Error(`the encryption of network ${network.name} has changed during its set-up`);
    if (vxlan !== this.#sender) [this.#sender, this.#table, this.#isTransit] = [vxlan, undefined, undefined];
    const links = { ...overlayLinks, vxlan };
    const isTransit = network.isTransit === true;
    if (isTransit !== this.#isTransit && (this.#isTransit === true || hasPrimary(network))) {
      await this.#getStack().change([{ do: "setHairpin", link: vxlan, isOn: isTransit }]);
      this.#isTransit = isTransit;
    }
    const nodeStates = nodes.map(({ slice, dataPathAddress, isDown }) => [slice, dataPathAddress, isDown]);
    const serializedRemotes = JSON.stringify([network.remotes, network.locals, nodeStates]);
    if (this.#table !== undefined && this.#remotes === serializedRemotes) return;
    const peers = [...getOverlayPeers(network.remotes), ...getReturnPeers(network, nodes)];
    const change = diffPeerTable(this.#table ?? observePeerTable(await this.#getStack().peers(), links), peers, links);
    this.#table = undefined; // The kernel state is unknown until the change has succeeded.
    const stack = this.#getStack();
    await stack.change(change);
    const nodeIndex = self.slice;
    if (this.#returnPath?.nodeIndex !== nodeIndex)
      this.#returnPath = { nodeIndex, isSupported: await applyIfSupported(stack, buildReturnPathRules(nodeIndex)) };
    // A repair with unchanged assignments must keep the learned addresses.
    if (this.#returnPath.isSupported && this.#remotes !== serializedRemotes) {
      await stack.nft(buildReturnPathElements(network, nodes)).catch((error: unknown) => {
        this.#returnPath = undefined; // Another process may have deleted the table.
        throw error;
      });
    }
    this.#table = buildPeerTable(peers, links);
    this.#remotes = serializedRemotes;
  }

  #getStack(): NetworkStack {
    this.#stack ??= new NetworkStack(this.path);
    return this.#stack;
  }

  async #close(): Promise<void> {
    this.#clearCache();
    await this.#uplink?.close();
    await this.#stack?.close();
    this.#uplink = undefined;
    this.#stack = undefined;
    this.#remotes = undefined;
    this.#returnPath = undefined;
  }

  #clearCache(): void {
    this.#appliedSettings = undefined;
    this.#routedGateways = undefined;
    this.#isTransit = undefined;
    this.#table = undefined;
  }
}
