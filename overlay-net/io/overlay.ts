import type { SelfItem } from "../../model/task/assignment.ts";
import type { RemoteEndpoint } from "../desired.ts";
import { type Endpoint, overlayEndpointLinks } from "../endpoint-links.ts";
import { linkNames } from "../link-name.ts";
import { overlayLinks, overlayPeers, overlaySetup } from "../overlay-links.ts";
import { observedTable, type PeerTable, peerChange, tableOf } from "../peer-table.ts";
import { untrackedRouting } from "../subnet-routes.ts";
import type { AddressMapping, UplinkNetwork } from "../uplink.ts";
import { NetworkStack } from "./kernel/network-stack.ts";
import { ensureNamespace, isNamespace, removeNamespace } from "./namespace.ts";
import { SerialQueue } from "./serial-queue.ts";
import { ipv6Settings, setSysctls } from "./sysctl.ts";
import { forwardingSettings, Uplink, type UplinkOptions } from "./uplink.ts";
import type { VxlanSource } from "./vxlan-source.ts";

export interface OverlayShape {
  readonly vni: number;
  readonly mtu: number;
  readonly isEncrypted?: boolean;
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
  readonly #outside: OverlayContext;
  readonly #serial = new SerialQueue();
  #stack: NetworkStack | undefined;
  #uplink: Uplink | undefined;
  /** The arguments of the last setMappings() call. */
  #mappings: Parameters<Uplink["set"]> | undefined;
  /** The kernel state after the last successful change. Undefined if the kernel must be read again. */
  #shape: string | undefined;
  #table: PeerTable | undefined;
  /** The serialized input of `#table`. */
  #remotes: string | undefined;
  /** The gateways for which routing is known to be enabled. */
  #routed: string | undefined;

  constructor(directory: string, name: string, outside: OverlayContext) {
    this.#directory = directory;
    this.#name = name;
    this.#outside = outside;
  }

  get path(): string {
    return `${this.#directory}/${this.#name}`;
  }

  get isIdle(): boolean {
    return this.#serial.isIdle;
  }

  /** Creates or repairs the namespace, so that ports can be added. */
  ensure(shape: OverlayShape, self: SelfItem): Promise<void> {
    return this.#serial.run(() => this.#ensure(shape, self));
  }

  /** Creates the interfaces of a local task's endpoint. The namespace must exist. */
  addEndpoint(endpoint: Endpoint): Promise<void> {
    return this.#serial.run(async () => {
      const links = overlayEndpointLinks(endpoint, this.path);
      await this.#outside.host.change(links.host);
      await this.#open().change(links.namespace);
    });
  }

  async removeEndpoint(port: string): Promise<void> {
    await this.#serial.run(async () => {
      if (isNamespace(this.path)) await this.#open().applyIgnoringMissing([{ do: "deleteLink", link: port }]);
    });
  }

  /** Sets the remote tasks that are reachable on this overlay. */
  setRemotes(remotes: readonly RemoteEndpoint[]): Promise<void> {
    return this.#serial.run(() => this.#setRemotes(remotes));
  }

  /**
   * Sets the local tasks whose egress goes through this overlay. Queued calls are coalesced and use the latest
   * arguments.
   */
  setMappings(mappings: readonly AddressMapping[], network: UplinkNetwork, self: SelfItem): Promise<void> {
    this.#mappings = [mappings, network, self];
    return this.#serial.run(async () => {
      const newest = this.#mappings ?? [mappings, network, self];
      if (!isNamespace(this.path) || (newest[0].length === 0 && this.#uplink === undefined)) return;
      this.#uplink ??= new Uplink({ ...this.#outside, own: this.#open(), namespace: this.path });
      await this.#uplink.set(...newest);
    });
  }

  /** Makes the bridge route packets within the network: see subnet-routes.ts. */
  enableRouting(gateways: readonly string[]): Promise<void> {
    return this.#serial.run(async () => {
      if (this.#routed === gateways.join()) return;
      const stack = this.#open();
      await stack.nft(untrackedRouting(gateways));
      await stack.change(gateways.map((address) => ({ do: "addAddress", link: linkNames.bridge, address })));
      setSysctls(forwardingSettings, this.path);
      this.#routed = gateways.join();
    });
  }

  /** Invalidates the cached kernel state, because another process may have changed it. */
  async doubt(): Promise<void> {
    await this.#serial.run(async () => {
      this.#forget();
      this.#uplink?.doubt();
    });
  }

  /** Releases this process's resources. The network stays in place. */
  close(): Promise<void> {
    return this.#serial.run(() => this.#close());
  }

  remove(): Promise<void> {
    return this.#serial.run(async () => {
      await this.#close(); // An open connection would keep the namespace alive.
      await removeNamespace(this.path);
    });
  }

  /** The names of the interfaces in the namespace. */
  async linkNames(): Promise<ReadonlySet<string>> {
    return new Set(isNamespace(this.path) ? (await this.#open().links()).map((link) => link.name) : []);
  }

  async #ensure(shape: OverlayShape, self: SelfItem): Promise<void> {
    const isBehindNat = await this.#outside.source.isBehindNat(self.dataPathAddress);
    const wanted = JSON.stringify([
      shape.vni,
      shape.mtu,
      self.dataPathAddress,
      self.dataPathPort,
      self.slice,
      isBehindNat,
    ]);
    if (this.#shape === wanted && isNamespace(this.path)) return;
    if (!isNamespace(this.path)) await this.#close(); // Any open connections belong to a namespace that another process has removed.
    this.#forget();
    const namespace = await ensureNamespace(this.#directory, this.#name);
    const stack = this.#open();
    const setup = overlaySetup(shape, { ...self, isBehindNat }, { namespace, links: await stack.links() });
    await stack.change(setup.before);
    const underlay = shape.isEncrypted === true ? await this.#outside.wireguard() : this.#outside.host;
    await underlay.change(setup.host);
    await stack.change(setup.after);
    if (shape.ipv6 !== undefined) setSysctls(ipv6Settings(linkNames.bridge, true), namespace);
    this.#shape = wanted;
  }

  async #setRemotes(remotes: readonly RemoteEndpoint[]): Promise<void> {
    const wanted = JSON.stringify(remotes);
    if (this.#table !== undefined && this.#remotes === wanted) return;
    const peers = overlayPeers(remotes);
    const change = peerChange(this.#table ?? (await this.#readTable()), peers, overlayLinks);
    this.#table = undefined; // Unknown until the change has succeeded.
    await this.#open().change(change);
    this.#table = tableOf(peers, overlayLinks);
    this.#remotes = wanted;
  }

  async #readTable(): Promise<PeerTable> {
    return observedTable(await this.#open().peers(), overlayLinks);
  }

  #open(): NetworkStack {
    this.#stack ??= new NetworkStack(this.path);
    return this.#stack;
  }

  async #close(): Promise<void> {
    this.#forget();
    await this.#uplink?.close();
    await this.#stack?.close();
    this.#uplink = undefined;
    this.#stack = undefined;
  }

  #forget(): void {
    this.#shape = undefined;
    this.#routed = undefined;
    this.#table = undefined;
  }
}
