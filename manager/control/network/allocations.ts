import type { View } from "../../../model/cluster/view.ts";
import { getVni } from "../../../model/network/encryption.ts";
import type { Network } from "../../../model/network/network.ts";
import { parseSubnet } from "../../../model/shared/ipv4.ts";
import { parseSubnet6 } from "../../../model/shared/ipv6.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import { type Block, SubnetSet, toBlock } from "../../../overlay-net/ipam/subnet-set.ts";
import { allocateVni } from "../../../overlay-net/ipam/vni.ts";
import { getNetworkSubnets } from "../check.ts";

interface Identifiers {
  readonly ipv4: SubnetSet;
  readonly ipv6: SubnetSet;
  readonly vnis: Set<number>;
}

/**
 * The subnets and VXLAN IDs that networks use. A deploy collects them once for all of its networks. The object is
 * outdated once a network has been removed, or the creation of a network has failed.
 */
export class NetworkAllocations {
  /**
   * A user may request the subnet or VXLAN ID of a removed network, and the subnet of a preview's network. Overlay
   * networks are isolated from each other, and no task of production is on the network of a preview.
   */
  readonly active: Identifiers;
  /** Automatic allocation avoids removed networks too, because new tasks would wait until the old tasks have stopped. */
  readonly all: Identifiers;
  #lastVni: number | undefined;

  constructor(view: Pick<View, "networks" | "stack">) {
    const networks = [...view.networks()];
    const active = networks.filter(({ removedAt }) => removedAt === undefined);
    const permanent = active.filter(({ kind, spec }) => kind !== "overlay" || !findPreview(view, spec.Labels));
    this.active = { ...collect(permanent), vnis: new Set(active.map(getVni)) };
    this.all = collect(networks);
  }

  addIpv4(subnet: string): void {
    for (const { ipv4 } of [this.active, this.all]) ipv4.add(toBlock(parseSubnet(subnet), 32));
  }

  addIpv6(subnet: string): void {
    for (const { ipv6 } of [this.active, this.all]) ipv6.add(toBlock(parseSubnet6(subnet), 128));
  }

  addVni(vni: number): void {
    for (const { vnis } of [this.active, this.all]) vnis.add(vni);
  }

  findFreeVni(): number {
    this.#lastVni = allocateVni(this.all.vnis, this.#lastVni);
    return this.#lastVni;
  }
}

function collect(networks: readonly Network[]): Identifiers {
  return {
    ipv4: new SubnetSet(getNetworkSubnets(networks).map((subnet) => toBlock(parseSubnet(subnet), 32))),
    ipv6: new SubnetSet(networks.flatMap(listIpv6Blocks)),
    vnis: new Set(networks.map(getVni)),
  };
}

/** Skips an invalid subnet, so that one corrupt network cannot block the creation of other networks. */
function listIpv6Blocks({ ipv6 }: Network): readonly Block[] {
  try {
    return ipv6 === undefined ? [] : [toBlock(parseSubnet6(ipv6.subnet), 128)];
  } catch {
    return [];
  }
}
