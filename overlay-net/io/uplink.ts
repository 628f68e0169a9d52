import type { IpFamily } from "../../base/ip/address.ts";
import { bareAddress } from "../../base/ip/ipv4.ts";
import type { SelfItem } from "../../model/task/assignment.ts";
import { isOnMesh6 } from "../dual-stack.ts";
import { linkNames } from "../link-name.ts";
import {
  type AddressMapping,
  nameRedirect,
  nameRedirectTable,
  ofBothFamilies,
  taskRoute,
  taskRouteRemoval,
  translation,
  translationChange,
  type UplinkNetwork,
  uplinkSetup,
  uplinkSetup6,
} from "../uplink.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";
import { createProcessTable, type ProcessTable } from "./process-table.ts";
import { ipv6Settings, setSysctls, taskLinkSettings } from "./sysctl.ts";
import { forgetFlows } from "./udp-flows.ts";

/**
 * Serves DNS inside a network namespace until closed. The callback maps a sender's overlay address to its mesh address.
 */
type ListenIn = (
  namespace: string,
  meshOf: (address: string) => string | undefined,
) => Promise<{ close(): Promise<void> }>;

export interface UplinkOptions {
  readonly host: NetworkStack;
  /** The overlay's namespace. */
  readonly own: NetworkStack;
  readonly namespace: string;
  readonly listen: ListenIn;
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
    const mappings = ofBothFamilies(tasks);
    const shape = JSON.stringify([network, self.meshPool, self.slice]);
    const before = this.#applied?.shape === shape ? this.#applied.mappings : undefined;
    this.#applied = undefined;
    if (before === undefined) {
      const setup = uplinkSetup(network, self, { namespace, hostLinks: await host.links() });
      await host.change(setup.host);
      setSysctls(taskLinkSettings(linkNames.uplink(network.vni), network.ipv6 !== undefined));
      await own.change(setup.namespace);
      setSysctls(forwardingSettings, namespace);
      for (const family of familiesOf(network)) await own.nft(translation(mappings, family));
      if (network.ipv6 !== undefined) {
        setSysctls(settings6, namespace);
        await own.change(uplinkSetup6(network.ipv6.gateway, self.slice));
      }
    } else if (!isSame(before, mappings)) {
      await own.nft(translationChange(before, mappings));
    }
    const known = before?.map(({ mesh }) => mesh) ?? (await this.#routed(network));
    const added = mappings.filter(({ mesh }) => before === undefined || !known.includes(mesh));
    await host.change(added.flatMap(({ mesh }) => taskRoute(mesh, network.vni, self.slice)));
    const left = new Set(known.filter((mesh) => !mappings.some((mapping) => mapping.mesh === mesh)));
    if (left.size > 0) await this.#leave(left, network);
    this.#mappings = mappings;
    this.#applied = { shape, mappings };
    await this.#answerNames(self);
  }

  /** Makes the next call reapply everything. */
  doubt(): void {
    this.#applied = undefined;
  }

  async close(): Promise<void> {
    await this.#redirect?.release().catch(() => {}); // The namespace may have been removed.
    this.#redirect = undefined;
    await this.#listener?.close();
    this.#listener = undefined;
  }

  /** Returns the mesh addresses that the host has routes for, including routes added before a restart. */
  async #routed({ vni, ipv6 }: UplinkNetwork): Promise<readonly string[]> {
    const { host } = this.#options;
    const link = (await host.links()).find(({ name }) => name === linkNames.uplink(vni));
    const routes6 = ipv6 === undefined ? [] : (await host.routes(6)).filter(({ to }) => isOnMesh6(to));
    const routes = [...(await host.routes()), ...routes6].filter(
      (route) => link !== undefined && route.link === link.index,
    );
    return routes.map(({ to }) => bareAddress(to));
  }

  /** Removes the routes and UDP flows of exited tasks, because their addresses may soon be reused. */
  async #leave(left: ReadonlySet<string>, network: UplinkNetwork): Promise<void> {
    const { host, own } = this.#options;
    await host.applyIgnoringMissing([...left].flatMap((mesh) => taskRouteRemoval(mesh, network.vni)));
    for (const family of familiesOf(network)) await forgetFlows(own, ({ address }) => left.has(address), family);
  }

  async #answerNames(self: SelfItem): Promise<void> {
    if (this.#listener !== undefined) return;
    const { own, namespace, listen } = this.#options;
    const meshOf = (address: string): string | undefined =>
      this.#mappings.find((mapping) => mapping.address === address)?.mesh;
    const listener = await listen(namespace, meshOf);
    try {
      this.#redirect = await createProcessTable(own, nameRedirectTable, nameRedirect(self));
    } catch (error) {
      await listener.close(); // The next call retries both steps.
      throw error;
    }
    this.#listener = listener;
  }
}

/** The overlay's namespace forwards packets, with reverse-path filtering disabled. */
export const forwardingSettings = {
  "net/ipv4/ip_forward": "1",
  "net/ipv4/conf/all/rp_filter": "0",
  "net/ipv4/conf/all/send_redirects": "0",
  [`net/ipv4/conf/${linkNames.bridge}/rp_filter`]: "0",
  [`net/ipv4/conf/${linkNames.bridge}/send_redirects`]: "0",
  [`net/ipv4/conf/${linkNames.exit}/rp_filter`]: "0",
  [`net/ipv4/conf/${linkNames.exit}/send_redirects`]: "0",
};

const settings6 = {
  "net/ipv6/conf/all/forwarding": "1",
  ...ipv6Settings(linkNames.bridge, true),
  ...ipv6Settings(linkNames.exit, true),
};

function familiesOf({ ipv6 }: UplinkNetwork): readonly IpFamily[] {
  return ipv6 === undefined ? [4] : [4, 6];
}

function isSame(left: readonly AddressMapping[], right: readonly AddressMapping[]): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
