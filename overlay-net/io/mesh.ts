import { networkInterfaces } from "node:os";
import { familyOf } from "../../base/ip/address.ts";
import { isMeshEncrypted } from "../../model/network/encryption.ts";
import type { Desired } from "../desired.ts";
import {
  deleteHostTables,
  fixedHostRules,
  hostRules,
  hostTables,
  portRulesChange,
  taskSetsChange,
} from "../host-rules.ts";
import { legacyMac, legacyRoutingRemoval, legacyTable } from "../legacy-reply-path.ts";
import { linkNames } from "../link-name.ts";
import { meshLinks, meshPeers, meshRemoval, meshSetup, type ObservedMesh, observedMesh } from "../mesh-links.ts";
import { routesIpv6 } from "../mesh6.ts";
import { observedTable, peerChange } from "../peer-table.ts";
import { deleteTable } from "../rule-text.ts";
import { joined } from "../script.ts";
import { earlyTunnelRules, isOverIpv6, type Tunnels } from "../tunnel-rules.ts";
import { isStaleOnHost } from "../udp-flow.ts";
import { kernelHasIpv6 } from "./forward6.ts";
import { enableForwarding } from "./ip-forward.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";
import { SerialQueue } from "./serial-queue.ts";
import { ipv6Settings, meshSettings, setSysctls } from "./sysctl.ts";
import { forgetFlows } from "./udp-flows.ts";

export interface MeshOptions {
  readonly host: NetworkStack;
  /** Returns WireGuard's namespace. */
  readonly wireguard: () => Promise<NetworkStack>;
  /** Returns the current value of `Tunnels.attached`. */
  readonly attached: () => Tunnels["attached"];
}

/**
 * Manages this node's part of the routing mesh: the mesh0 VXLAN, the routes to other nodes, and the rules for published
 * ports.
 */
export class Mesh {
  readonly #options: MeshOptions;
  /**
   * Serializes nft scripts. Each script is built just before it runs, so that it includes the previous script's
   * changes.
   */
  readonly #scripts = new SerialQueue();
  #opening: string | undefined;
  #links: string | undefined;
  #applied: { readonly desired: Desired; readonly mtu: number } | undefined;
  /** The applied rules: the desired state that they were built from, and its `fixedHostRules`. */
  #rules: { readonly desired: Desired; readonly others: string } | undefined;
  /** The serialized inputs of `#rules`. */
  #inputs: string | undefined;
  /** The published UDP ports for which stale conntrack entries were last removed. */
  #udpPorts: string | undefined;
  #isLegacyPathRemoved = false;

  constructor(options: MeshOptions) {
    this.#options = options;
  }

  /** Restricts the VXLANs to packets from the cluster's nodes. Must resolve before a VXLAN is created or a new node is added to one. */
  async guard(known: Omit<Tunnels, "attached">): Promise<void> {
    await this.#scripts.run(async () => {
      const opening = earlyTunnelRules({ ...known, attached: this.#options.attached() });
      if (this.#opening === opening) return;
      await this.#options.host.nft(opening);
      this.#opening = opening;
    });
  }

  /**
   * Applies the desired state. Parts that have not changed since the last call are skipped. `listen` starts the resolver, which needs the
   * address of mesh0, and resolves to its port.
   */
  async apply(desired: Desired, mtu: number, listen: () => Promise<number>): Promise<void> {
    await this.#applyLinks(desired, mtu);
    await this.#applyRules({ ...desired, resolverPort: await listen() });
  }

  /** Removes the reply path of older versions. The routes and nftables rules of both families must have been applied. */
  async removeLegacyReplyPath(meshPool: string | undefined): Promise<void> {
    if (this.#isLegacyPathRemoved) return;
    const { host } = this.#options;
    for (const family of kernelHasIpv6() ? ([4, 6] as const) : ([4] as const))
      await host.applyIgnoringMissing(legacyRoutingRemoval(await host.rules(family), meshPool, family));
    if (await host.hasTables([legacyTable])) await host.nft(joined(deleteTable(legacyTable), "\n"));
    this.#isLegacyPathRemoved = true;
  }

  /**
   * Returns false if another process removed Skein's rules or routes, such as a firewall that runs "flush ruleset" or a
   * restarted network manager.
   */
  async isIntact(): Promise<boolean> {
    if (this.#rules !== undefined && !(await this.#options.host.hasTables(hostTables))) return false;
    if (this.#links === undefined || this.#applied === undefined) return true;
    const { desired, mtu } = this.#applied;
    if (isOverIpv6(desired) && !(await this.#options.host.hasTables(["ip6 skein"]))) return false;
    return meshSetup(desired, mtu, await this.#observe()).length === 0;
  }

  /** Makes the next apply() check everything again. */
  forget(): void {
    this.#opening = undefined;
    this.#links = undefined;
    this.#rules = undefined;
    this.#udpPorts = undefined;
  }

  async remove(meshPool: string | undefined): Promise<void> {
    this.forget();
    await this.removeLegacyReplyPath(meshPool);
    await this.#options.host.nft(deleteHostTables);
    await this.#options.host.applyIgnoringMissing(meshRemoval(await this.#observe(), meshPool));
  }

  async #applyLinks(desired: Desired, mtu: number): Promise<void> {
    const wanted = JSON.stringify([desired.self, desired.peers, mtu]);
    if (this.#links === wanted) return;
    this.#links = undefined;
    const { host } = this.#options;
    await this.#setUp(desired, mtu);
    enableForwarding();
    setSysctls({ ...meshSettings, ...ipv6Settings(linkNames.mesh, routesIpv6(desired)) });
    const found = await host.peers();
    // IPv6 neighbours are managed by Ipv6Router.
    const neighbours = found.neighbours.filter(({ address = "", mac }) => familyOf(address) === 4 && mac !== legacyMac);
    await host.change(peerChange(observedTable({ ...found, neighbours }, meshLinks), meshPeers(desired), meshLinks));
    this.#links = wanted;
    this.#applied = { desired, mtu };
  }

  async #setUp(desired: Desired, mtu: number): Promise<void> {
    const { host, wireguard } = this.#options;
    const changes = meshSetup(desired, mtu, await this.#observe());
    const vxlan = changes.find((change) => change.do === "addVxlan");
    if (vxlan === undefined || !isMeshEncrypted(desired.self)) return await host.change(changes);
    const at = changes.indexOf(vxlan);
    await host.change(changes.slice(0, at));
    await (await wireguard()).change([{ ...vxlan, namespace: "/proc/self/ns/net" }]);
    await host.change(changes.slice(at + 1));
  }

  async #applyRules(desired: Desired): Promise<void> {
    await this.#scripts.run(async () => {
      const attached = this.#options.attached();
      const { self, peers, ports, tasks, networks, resolverPort } = desired;
      const vnis = [...networks.values()].map(({ id, vni }) => [id, vni]);
      const inputs = JSON.stringify([self, peers, ports, tasks, vnis, attached, resolverPort]);
      // Most changes affect only a network's services, which do not appear in the host's rules.
      if (this.#rules !== undefined && this.#inputs === inputs) return;
      const others = fixedHostRules(desired, attached);
      const before = this.#rules;
      const isChanged = before?.others === others && (await this.#changeRules(before.desired, desired));
      // The cache may have been invalidated concurrently.
      if (!isChanged || this.#rules !== before) {
        this.#rules = undefined;
        await this.#options.host.nft(hostRules(desired, attached));
        this.#opening = earlyTunnelRules({ ...desired, attached });
      }
      this.#rules = { desired, others };
      this.#inputs = inputs;
    });
    const udpPorts = JSON.stringify(desired.ports.filter((port) => port.protocol === "udp"));
    if (this.#udpPorts === udpPorts) return;
    await forgetFlows(this.#options.host, isStaleOnHost(desired, ownAddresses()));
    this.#udpPorts = udpPorts;
  }

  /**
   * Updates the rules incrementally. Returns false if the tables must be replaced instead, such as when another process
   * has just removed them.
   */
  async #changeRules(before: Desired, next: Desired): Promise<boolean> {
    const ports = portRulesChange(before.ports, next.ports);
    if (ports === undefined) return false;
    const change = joined(
      [ports, taskSetsChange(before, next)].filter((part) => part !== ""),
      "\n",
    );
    try {
      if (change !== "") await this.#options.host.nft(change);
      return true;
    } catch {
      return false;
    }
  }

  async #observe(): Promise<ObservedMesh> {
    const { host } = this.#options;
    return observedMesh(await host.links(), await host.routes(), await host.rules());
  }
}

function ownAddresses(): ReadonlySet<string> {
  return new Set(Object.values(networkInterfaces()).flatMap((rows = []) => rows.map(({ address }) => address)));
}
