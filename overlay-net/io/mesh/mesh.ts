import { getFamily } from "../../../base/ip/address.ts";
import { isMeshEncrypted } from "../../../model/network/encryption.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { linkNames } from "../../links/names.ts";
import { diffPeerTable, observePeerTable } from "../../links/peer-table.ts";
import { matchesVxlanSettings } from "../../links/vxlan.ts";
import { needsIpv6Routing } from "../../mesh/ipv6.ts";
import {
  getMeshPeers,
  meshLinks,
  type ObservedMesh,
  observeMesh,
  planMeshRemoval,
  planMeshSetup,
} from "../../mesh/links.ts";
import { buildReceiverRules, getLoopbackPeer, getMeshReceiver, receiverTable } from "../../mesh/receiver.ts";
import {
  buildHostRules,
  buildNonIncrementalHostRules,
  diffPortRules,
  diffTaskSets,
  hostTables,
  hostTablesDeletionScript,
} from "../../nft/host-rules.ts";
import { buildRetryRules, retryTable } from "../../nft/retry-rules.ts";
import { joinScripts } from "../../nft/script.ts";
import { buildVxlanSenderAllowRules, type Tunnels, usesIpv6Underlay } from "../../nft/tunnel-rules.ts";
import { createStaleHostFlowFilter } from "../../nft/udp-flow.ts";
import { buildZoneRules, zoneTable } from "../../nft/zone-rules.ts";
import { enableForwarding } from "../host/ip-forward.ts";
import { getIpv6Sysctls, meshSysctls, setSysctls } from "../host/sysctl.ts";
import { listInterfaces } from "../kernel/interfaces.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { OptionalTable } from "../nft/optional-table.ts";
import { deleteFlows } from "../nft/udp-flows.ts";
import { SerialQueue } from "../serial-queue.ts";

export interface MeshOptions {
  readonly host: NetworkStack;
  /** Returns WireGuard's namespace. */
  readonly wireguard: () => Promise<NetworkStack>;
  /** Returns the VXLAN identifiers of the networks that currently have containers attached. */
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
  readonly #scriptQueue = new SerialQueue();
  #senderFilter: string | undefined;
  #links: string | undefined;
  #applied: { readonly desired: DesiredDataPlane; readonly mtu: number } | undefined;
  /**
   * The desired state from which the current rules were built. `fixedRules` is the result of
   * `buildNonIncrementalHostRules` for that state.
   */
  #rules: { readonly desired: DesiredDataPlane; readonly fixedRules: string } | undefined;
  /** The serialized inputs of `#rules`. */
  #inputs: string | undefined;
  /** The UDP ports that were published at the time of the last conntrack cleanup. */
  #udpPorts: string | undefined;
  readonly #zones: OptionalTable;
  readonly #retries: OptionalTable;
  readonly #receiver: OptionalTable;

  constructor(options: MeshOptions) {
    this.#options = options;
    this.#zones = new OptionalTable(options.host, zoneTable);
    this.#retries = new OptionalTable(options.host, retryTable);
    this.#receiver = new OptionalTable(options.host, receiverTable);
  }

  /**
   * Installs rules so that the VXLAN interfaces accept packets only from cluster nodes. Must resolve before a VXLAN is
   * created or a new node is added to a VXLAN.
   */
  async guard(tunnels: Omit<Tunnels, "attached">): Promise<void> {
    await this.#scriptQueue.run(async () => {
      const senderFilter = buildVxlanSenderAllowRules({ ...tunnels, attached: this.#options.attached() });
      if (this.#senderFilter === senderFilter) return;
      await this.#options.host.nft(senderFilter);
      this.#senderFilter = senderFilter;
    });
  }

  /**
   * Applies the desired state, and skips anything that has not changed since the last call. `listen` starts the DNS
   * resolver and returns its port. `listen` is a callback because the resolver can start only after mesh0 has its
   * address.
   */
  async apply(desired: DesiredDataPlane, mtu: number, listen: () => Promise<number>): Promise<void> {
    await this.#applyLinks(desired, mtu);
    await this.#applyRules({ ...desired, resolverPort: await listen() });
  }

  /**
   * Returns false if another process has removed Skein's rules or routes. This happens when a firewall runs "flush
   * ruleset" or a network manager restarts, for example.
   */
  async isIntact(): Promise<boolean> {
    if (this.#rules !== undefined && !(await this.#options.host.hasTables(hostTables))) return false;
    if (!(await this.#zones.isIntact()) || !(await this.#retries.isIntact())) return false;
    if (!(await this.#receiver.isIntact())) return false;
    if (this.#links === undefined || this.#applied === undefined) return true;
    const { desired, mtu } = this.#applied;
    if (usesIpv6Underlay(desired) && !(await this.#options.host.hasTables(["ip6 skein"]))) return false;
    return planMeshSetup(desired, mtu, await this.#observe()).length === 0;
  }

  /** Makes the next apply() check everything again. */
  invalidate(): void {
    this.#senderFilter = undefined;
    this.#links = undefined;
    this.#rules = undefined;
    this.#udpPorts = undefined;
  }

  async remove(meshPool: string | undefined): Promise<void> {
    this.invalidate();
    await this.#options.host.nft(hostTablesDeletionScript);
    await this.#zones.remove();
    await this.#retries.remove();
    await this.#removeReceiver();
    await this.#options.host.applyIgnoringMissing(planMeshRemoval(await this.#observe(), meshPool));
  }

  async #applyLinks(desired: DesiredDataPlane, mtu: number): Promise<void> {
    const inputs = JSON.stringify([desired.self, desired.peers, mtu]);
    if (this.#links === inputs) return;
    this.#links = undefined;
    const { host } = this.#options;
    const receiver = getMeshReceiver(desired.self, mtu);
    const currentReceiver = (await host.links()).find(({ name }) => name === linkNames.meshReceiver);
    const keepsReceiver = receiver !== undefined && matchesVxlanSettings(currentReceiver, receiver);
    // An outdated receiver occupies the VXLAN identifier that the new mesh0 needs.
    if (currentReceiver !== undefined && !keepsReceiver) await this.#removeReceiver();
    await this.#setUp(desired, mtu);
    enableForwarding();
    setSysctls({ ...meshSysctls, ...getIpv6Sysctls(linkNames.mesh, needsIpv6Routing(desired)) });
    const found = await host.peers();
    // IPv6 neighbours are managed by Ipv6Router.
    const neighbours = found.neighbours.filter(({ address = "" }) => getFamily(address) === 4);
    const peers = [...getMeshPeers(desired), ...(receiver === undefined ? [] : [getLoopbackPeer(desired.self)])];
    await host.change(diffPeerTable(observePeerTable({ ...found, neighbours }, meshLinks), peers, meshLinks));
    if (receiver !== undefined) {
      const link = linkNames.meshReceiver;
      const underlay = isMeshEncrypted(desired.self) ? host : await this.#options.wireguard();
      if (!keepsReceiver)
        await underlay.change([{ do: "addVxlan", link, namespace: "/proc/self/ns/net", ...receiver }]);
      await this.#receiver.apply(buildReceiverRules());
      await host.change([{ do: "up", link }]);
    }
    this.#links = inputs;
    this.#applied = { desired, mtu };
  }

  async #removeReceiver(): Promise<void> {
    await this.#receiver.remove();
    await this.#options.host.applyIgnoringMissing([{ do: "deleteLink", link: linkNames.meshReceiver }]);
  }

  async #setUp(desired: DesiredDataPlane, mtu: number): Promise<void> {
    const { host, wireguard } = this.#options;
    const changes = planMeshSetup(desired, mtu, await this.#observe());
    const vxlan = changes.find((change) => change.do === "addVxlan");
    if (vxlan === undefined || !isMeshEncrypted(desired.self)) return await host.change(changes);
    const at = changes.indexOf(vxlan);
    await host.change(changes.slice(0, at));
    await (await wireguard()).change([{ ...vxlan, namespace: "/proc/self/ns/net" }]);
    await host.change(changes.slice(at + 1));
  }

  async #applyRules(desired: DesiredDataPlane): Promise<void> {
    await this.#scriptQueue.run(async () => {
      const attached = this.#options.attached();
      const { self, peers, ports, tasks, networks, resolverPort, rejected } = desired;
      const vnis = [...networks.values()].map(({ id, vni }) => [id, vni]);
      // The secondaries on the mesh are derived from the ports.
      const inputs = JSON.stringify([self, peers, ports, tasks, vnis, attached, resolverPort, rejected]);
      // Skip the update if its inputs are unchanged. This case is common: most changes affect only a network's
      // services, and the host's rules do not refer to those services.
      if (this.#rules !== undefined && this.#inputs === inputs) return;
      const fixedRules = buildNonIncrementalHostRules(desired, attached);
      const before = this.#rules;
      const wasUpdatedIncrementally =
        before?.fixedRules === fixedRules && (await this.#changeRules(before.desired, desired));
      // Also replace the tables if `invalidate()` was called during the incremental update.
      if (!wasUpdatedIncrementally || this.#rules !== before) {
        this.#rules = undefined;
        // The zones come first, so that no connection is established in the default zone.
        await this.#zones.apply(buildZoneRules(self.meshPool));
        await this.#retries.apply(buildRetryRules("host"));
        await this.#options.host.nft(buildHostRules(desired, attached));
        this.#senderFilter = buildVxlanSenderAllowRules({ ...desired, attached });
      }
      this.#rules = { desired, fixedRules };
      this.#inputs = inputs;
    });
    const udpPorts = JSON.stringify(desired.ports.filter((port) => port.protocol === "udp"));
    if (this.#udpPorts === udpPorts) return;
    await deleteFlows(this.#options.host, createStaleHostFlowFilter(desired, await listHostAddresses()));
    this.#udpPorts = udpPorts;
  }

  /**
   * Updates the rules incrementally. Returns false if the tables must be replaced instead, for example because another
   * process has just removed them.
   */
  async #changeRules(before: DesiredDataPlane, next: DesiredDataPlane): Promise<boolean> {
    const ports = diffPortRules(before.ports, next.ports);
    if (ports === undefined) return false;
    const change = joinScripts(
      [ports, diffTaskSets(before, next)].filter((part) => part !== ""),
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
    return observeMesh(await host.links(), await host.routes(), await host.rules());
  }
}

async function listHostAddresses(): Promise<ReadonlySet<string>> {
  return new Set(Object.values(await listInterfaces()).flatMap((rows = []) => rows.map(({ address }) => address)));
}
