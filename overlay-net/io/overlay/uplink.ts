import type { IpFamily } from "../../../base/ip/address.ts";
import { stripPrefixLength } from "../../../model/shared/ipv4.ts";
import type { SelfItem } from "../../../model/task/assignment.ts";
import { isIpv6MeshAddress } from "../../ipam/dual-stack.ts";
import { linkNames } from "../../links/names.ts";
import {
  type AddressMapping,
  buildDnsRedirect,
  buildNatRules,
  diffNatRules,
  dnsRedirectTable,
  planTaskRoute,
  planTaskRouteRemoval,
  planUplinkSetup,
  planUplinkSetup6,
  type UplinkNetwork,
  withIpv6Mappings,
} from "../../links/uplink.ts";
import { getIpv6Sysctls, getTaskLinkSysctls, setSysctls } from "../host/sysctl.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { createProcessTable, type ProcessTable } from "../nft/process-table.ts";
import { deleteFlows } from "../nft/udp-flows.ts";

/**
 * Serves DNS inside a network namespace until the listener is closed. The callback maps a sender's overlay address to
 * the sender's mesh address.
 */
type NamespaceDnsListenerFactory = (
  namespace: string,
  getMeshAddress: (address: string) => string | undefined,
) => Promise<{ close(): Promise<void> }>;

export interface UplinkOptions {
  readonly host: NetworkStack;
  /** The connection to the overlay's network namespace. */
  readonly own: NetworkStack;
  readonly namespace: string;
  readonly listen: NamespaceDnsListenerFactory;
}

/**
 * Connects an overlay's namespace to the host with a veth pair, and applies NAT between the tasks' overlay and mesh
 * addresses.
 */
export class Uplink {
  readonly #options: UplinkOptions;
  #mappings: readonly AddressMapping[] = [];
  /** The last applied state. Undefined if everything must be reapplied. */
  #applied: { readonly shape: string; readonly mappings: readonly AddressMapping[] } | undefined;
  #listener: { close(): Promise<void> } | undefined;
  #redirect: ProcessTable | undefined;

  constructor(options: UplinkOptions) {
    this.#options = options;
  }

  async set(tasks: readonly AddressMapping[], network: UplinkNetwork, self: SelfItem): Promise<void> {
    const { host, own, namespace } = this.#options;
    const mappings = withIpv6Mappings(tasks);
    const settings = JSON.stringify([network, self.meshPool, self.slice]);
    const before = this.#applied?.shape === settings ? this.#applied.mappings : undefined;
    this.#applied = undefined;
    if (before === undefined) {
      const setup = planUplinkSetup(network, self, { namespace, hostLinks: await host.links() });
      await host.change(setup.host);
      setSysctls(getTaskLinkSysctls(linkNames.uplink(network.vni), network.ipv6 !== undefined));
      await own.change(setup.namespace);
      setSysctls(forwardingSysctls, namespace);
      for (const family of getFamilies(network)) await own.nft(buildNatRules(mappings, family));
      if (network.ipv6 !== undefined) {
        setSysctls(ipv6Sysctls, namespace);
        await own.change(planUplinkSetup6(network.ipv6.gateway, self.slice));
      }
    } else if (!isSame(before, mappings)) {
      await own.nft(diffNatRules(before, mappings));
    }
    const known = before?.map(({ mesh }) => mesh) ?? (await this.#listRoutedAddresses(network));
    const added = mappings.filter(({ mesh }) => before === undefined || !known.includes(mesh));
    await host.change(added.flatMap(({ mesh }) => planTaskRoute(mesh, network.vni, self.slice)));
    const removedAddresses = new Set(known.filter((mesh) => !mappings.some((mapping) => mapping.mesh === mesh)));
    if (removedAddresses.size > 0) await this.#removeTasks(removedAddresses, network);
    this.#mappings = mappings;
    this.#applied = { shape: settings, mappings };
    await this.#startResolver(self);
  }

  /** Makes the next call reapply everything. */
  invalidate(): void {
    this.#applied = undefined;
  }

  async close(): Promise<void> {
    await this.#redirect?.release().catch(() => {}); // The namespace may have been removed.
    this.#redirect = undefined;
    await this.#listener?.close();
    this.#listener = undefined;
  }

  /**
   * Returns the mesh addresses that have a route on the host. This includes routes that were added before a restart.
   */
  async #listRoutedAddresses({ vni, ipv6 }: UplinkNetwork): Promise<readonly string[]> {
    const { host } = this.#options;
    const link = (await host.links()).find(({ name }) => name === linkNames.uplink(vni));
    const routes6 = ipv6 === undefined ? [] : (await host.routes(6)).filter(({ to }) => isIpv6MeshAddress(to));
    const routes = [...(await host.routes()), ...routes6].filter(
      (route) => link !== undefined && route.link === link.index,
    );
    return routes.map(({ to }) => stripPrefixLength(to));
  }

  /** Removes the routes and UDP flows of exited tasks, because their addresses may soon be reused. */
  async #removeTasks(removedAddresses: ReadonlySet<string>, network: UplinkNetwork): Promise<void> {
    const { host, own } = this.#options;
    await host.applyIgnoringMissing([...removedAddresses].flatMap((mesh) => planTaskRouteRemoval(mesh, network.vni)));
    for (const family of getFamilies(network))
      await deleteFlows(own, ({ address }) => removedAddresses.has(address), family);
  }

  async #startResolver(self: SelfItem): Promise<void> {
    if (this.#listener !== undefined) return;
    const { own, namespace, listen } = this.#options;
    const getMeshAddress = (address: string): string | undefined =>
      this.#mappings.find((mapping) => mapping.address === address)?.mesh;
    const listener = await listen(namespace, getMeshAddress);
    try {
      this.#redirect = await createProcessTable(own, dnsRedirectTable, buildDnsRedirect(self));
    } catch (error) {
      await listener.close(); // Close the listener, so that the next call starts the resolver again and retries the redirect.
      throw error;
    }
    this.#listener = listener;
  }
}

/** Sysctls that make the overlay's namespace forward packets, with reverse-path filtering disabled. */
export const forwardingSysctls = {
  "net/ipv4/ip_forward": "1",
  "net/ipv4/conf/all/rp_filter": "0",
  "net/ipv4/conf/all/send_redirects": "0",
  [`net/ipv4/conf/${linkNames.bridge}/rp_filter`]: "0",
  [`net/ipv4/conf/${linkNames.bridge}/send_redirects`]: "0",
  [`net/ipv4/conf/${linkNames.exit}/rp_filter`]: "0",
  [`net/ipv4/conf/${linkNames.exit}/send_redirects`]: "0",
};

const ipv6Sysctls = {
  "net/ipv6/conf/all/forwarding": "1",
  ...getIpv6Sysctls(linkNames.bridge, true),
  ...getIpv6Sysctls(linkNames.exit, true),
};

function getFamilies({ ipv6 }: UplinkNetwork): readonly IpFamily[] {
  return ipv6 === undefined ? [4] : [4, 6];
}

function isSame(left: readonly AddressMapping[], right: readonly AddressMapping[]): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
