import { familyOf, type IpFamily } from "../../base/ip/address.ts";
import { bareAddress } from "../../base/ip/ipv4.ts";
import { addressBytes, kernelFamily, macBytes, prefixOf } from "./address.ts";
import {
  type Attribute,
  bigEndian16,
  byte,
  concatenated,
  type Header,
  messageOf,
  text,
  viewOf,
  word32,
} from "./wire.ts";

/**
 * A change to the interfaces, addresses, routes or neighbours of one network namespace. Interfaces are identified by
 * name.
 */
export type KernelChange =
  | { readonly do: "addBridge"; readonly link: string; readonly mac: string; readonly mtu: number }
  | {
      readonly do: "addVeth";
      readonly link: string;
      readonly mac?: string;
      readonly mtu: number;
      readonly group?: number;
      readonly peer: End;
    }
  | ({ readonly do: "addVxlan"; readonly link: string } & NewVxlan)
  | { readonly do: "up"; readonly link: string; readonly master?: string }
  /**
   * Disables learning and enables neighbour suppression on a bridge port, so that the bridge answers ARP and ND
   * requests.
   */
  | { readonly do: "suppressPort"; readonly link: string }
  | { readonly do: "deleteLink"; readonly link: string }
  | { readonly do: "setMtu"; readonly link: string; readonly mtu: number }
  | { readonly do: "addAddress" | "deleteAddress"; readonly link: string; readonly address: string }
  | ({ readonly do: "replaceRoute" | "deleteRoute" } & Route)
  | { readonly do: "addBlackhole" | "deleteBlackhole"; readonly to: string }
  | ({ readonly do: "addRule" | "deleteRule" } & MarkRule)
  /** A permanent neighbour entry. */
  | { readonly do: "replaceNeighbour"; readonly link: string; readonly address: string; readonly mac: string }
  | { readonly do: "deleteNeighbour"; readonly link: string; readonly address: string }
  /** The tunnel endpoint to which a VXLAN sends frames for a MAC address. */
  | { readonly do: "replaceTunnel" | "deleteTunnel"; readonly link: string; readonly mac: string; readonly to: string }
  /** The port that a bridge forwards frames for a MAC to. */
  | { readonly do: "replaceForwarding" | "deleteForwarding"; readonly link: string; readonly mac: string };

/** One end of a veth pair, which may be created in another namespace. */
interface End {
  readonly link: string;
  readonly mac?: string;
  readonly mtu: number;
  /** The path of its network namespace. */
  readonly namespace?: string;
}

interface NewVxlan {
  readonly vni: number;
  readonly local: string;
  readonly port: number;
  readonly mtu: number;
  readonly mac?: string;
  /** The namespace of the interface. Its UDP socket stays in the namespace where the change is applied. */
  readonly namespace?: string;
}

interface Route {
  /** A subnet such as "10.0.1.0/24", or "default". A default route uses the family of `via`, or IPv4. */
  readonly to: string;
  readonly link: string;
  /** The next hop. It is treated as on-link regardless of the link's addresses. */
  readonly via?: string;
  readonly table?: number;
}

/**
 * A routing rule that matches a masked packet mark. Exactly one of `table`, `isBlackhole` and `unmarkedGoto` is set.
 */
export interface MarkRule {
  readonly priority: number;
  readonly mark: number;
  readonly mask: number;
  /** IPv4 if absent. */
  readonly family?: IpFamily;
  readonly table?: number;
  /** The name of the interface that packets must arrive on. */
  readonly from?: string;
  readonly isBlackhole?: true;
  /** Inverts the match: all other packets continue at the rule with this priority. */
  readonly unmarkedGoto?: number;
}

/** Resolves interface names to indexes, and namespace paths to file descriptors. */
export interface Numbers {
  indexOf(link: string): number;
  descriptorOf(namespace: string): number;
}

const request = 0x1;
const acknowledge = 0x4;
const replace = 0x100;
const exclusive = 0x200;
const create = 0x400;
const addressFamily = { any: 0, bridge: 7 } as const;
const isUp = 1;
const permanent = 0x80;
/** A static entry that never ages: NUD_NOARP and NUD_REACHABLE. */
const fixed = 0x42;
const [ofItself, ofMaster] = [2, 4];

/** Encodes the change as a netlink message. */
export function encodeChange(change: KernelChange, sequence: number, numbers: Numbers): Uint8Array {
  const { type, flags, start, attributes } = parts(change, numbers);
  const header: Header = { type, flags: flags | request | acknowledge, sequence };
  return messageOf(header, start, attributes);
}

/** Returns the interfaces whose indexes the change needs. They must already exist. */
export function linksOf(change: KernelChange): readonly string[] {
  switch (change.do) {
    case "addBridge":
    case "addVeth":
    case "addVxlan":
    case "deleteLink":
    case "addBlackhole":
    case "deleteBlackhole":
    case "addRule":
    case "deleteRule":
      return [];
    case "up":
      return change.master === undefined ? [] : [change.master];
    default:
      return [change.link];
  }
}

interface Parts {
  readonly type: number;
  readonly flags: number;
  readonly start: Uint8Array;
  readonly attributes: readonly Attribute[];
}

const types = {
  newLink: 16,
  deleteLink: 17,
  setLink: 19,
  newAddress: 20,
  deleteAddress: 21,
  newRoute: 24,
  deleteRoute: 25,
  newNeighbour: 28,
  deleteNeighbour: 29,
  newRule: 32,
  deleteRule: 33,
} as const;

function parts(change: KernelChange, numbers: Numbers): Parts {
  switch (change.do) {
    case "addBridge":
    case "addVeth":
    case "addVxlan":
      return {
        type: types.newLink,
        flags: create | exclusive,
        start: linkStart(),
        attributes: newLink(change, numbers),
      };
    case "up": {
      const { link, master } = change;
      const attributes: Attribute[] = [[linkAttribute.name, text(link)]];
      if (master !== undefined) attributes.push([linkAttribute.master, word32(numbers.indexOf(master))]);
      return { type: types.newLink, flags: 0, start: linkStart({ up: true }), attributes };
    }
    case "suppressPort": {
      const start = linkStart({ family: addressFamily.bridge, index: numbers.indexOf(change.link) });
      const port: Attribute[] = [
        [portAttribute.learning, byte(0)],
        [portAttribute.suppressNeighbours, byte(1)],
      ];
      return { type: types.setLink, flags: 0, start, attributes: [[linkAttribute.protocolInfo, port]] };
    }
    case "deleteLink":
      return {
        type: types.deleteLink,
        flags: 0,
        start: linkStart(),
        attributes: [[linkAttribute.name, text(change.link)]],
      };
    case "setMtu": {
      const start = linkStart({ index: numbers.indexOf(change.link) });
      return { type: types.setLink, flags: 0, start, attributes: [[linkAttribute.mtu, word32(change.mtu)]] };
    }
    case "addAddress":
    case "deleteAddress":
      return linkAddress(change, numbers);
    case "replaceRoute":
    case "deleteRoute":
    case "addBlackhole":
    case "deleteBlackhole":
      return route(change, numbers);
    case "addRule":
    case "deleteRule":
      return rule(change);
    default:
      return neighbour(change, numbers);
  }
}

const linkAttribute = {
  mac: 1,
  name: 3,
  mtu: 4,
  master: 10,
  protocolInfo: 12,
  info: 18,
  group: 27,
  namespace: 28,
} as const;
const portAttribute = { learning: 8, suppressNeighbours: 32 } as const;
const bridgeAttribute = { forwardDelay: 1, ageingTime: 4, multicastSnooping: 23 } as const;
const vxlanAttribute = { id: 1, local: 4, learning: 7, port: 15, local6: 17 } as const;

function linkStart({ family = addressFamily.any, index = 0, up = false }: LinkStart = {}): Uint8Array {
  const bytes = new Uint8Array(16);
  const view = viewOf(bytes);
  bytes[0] = family;
  view.setInt32(4, index, true);
  view.setUint32(8, up ? isUp : 0, true);
  view.setUint32(12, up ? isUp : 0, true);
  return bytes;
}

interface LinkStart {
  readonly family?: number;
  readonly index?: number;
  readonly up?: boolean;
}

type NewLink = Extract<KernelChange, { readonly do: "addBridge" | "addVeth" | "addVxlan" }>;

function newLink(change: NewLink, numbers: Numbers): readonly Attribute[] {
  const common = endAttributes(change, numbers);
  if (change.do === "addBridge") {
    // By default, the bridge would drop frames for fifteen seconds, age out static ports and snoop on multicast.
    const data: Attribute[] = [
      [bridgeAttribute.forwardDelay, word32(0)],
      [bridgeAttribute.ageingTime, word32(0)],
      [bridgeAttribute.multicastSnooping, byte(0)],
    ];
    return [...common, [linkAttribute.info, kind("bridge", data)]];
  }
  if (change.do === "addVeth") {
    const peer = concatenated([linkStart(), ...endAttributes(change.peer, numbers).map(flat)]);
    return [...common, [linkAttribute.info, kind("veth", [[1, peer]])]];
  }
  const data: Attribute[] = [
    [vxlanAttribute.id, word32(change.vni)],
    [familyOf(change.local) === 6 ? vxlanAttribute.local6 : vxlanAttribute.local, addressBytes(change.local)],
    [vxlanAttribute.learning, byte(0)],
    [vxlanAttribute.port, bigEndian16(change.port)],
  ];
  return [...common, [linkAttribute.info, kind("vxlan", data)]];
}

function endAttributes(end: End & { readonly group?: number }, { descriptorOf }: Numbers): readonly Attribute[] {
  const { link, mac, mtu, group, namespace } = end;
  return [
    [linkAttribute.name, text(link)],
    [linkAttribute.mtu, word32(mtu)],
    ...(mac === undefined ? [] : [[linkAttribute.mac, macBytes(mac)] as const]),
    ...(group === undefined ? [] : [[linkAttribute.group, word32(group)] as const]),
    ...(namespace === undefined ? [] : [[linkAttribute.namespace, word32(descriptorOf(namespace))] as const]),
  ];
}

function kind(name: string, data: readonly Attribute[]): readonly Attribute[] {
  return [
    [1, text(name)],
    [2, data],
  ];
}

/** Encodes a single attribute. Needed for veth peers, where attributes follow a struct inside another attribute. */
function flat(attribute: Attribute): Uint8Array {
  return messageOf({ type: 0, flags: 0, sequence: 0 }, new Uint8Array(), [attribute]).subarray(16);
}

/** Without duplicate address detection, an IPv6 address can be used at once. */
const noDad = 2;

function linkAddress(change: Extract<KernelChange, { readonly do: `${string}Address` }>, numbers: Numbers): Parts {
  const family = familyOf(change.address);
  const value = addressBytes(bareAddress(change.address));
  const head = Uint8Array.of(kernelFamily[family], prefixOf(change.address), family === 6 ? noDad : 0, 0);
  return {
    type: change.do === "addAddress" ? types.newAddress : types.deleteAddress,
    flags: change.do === "addAddress" ? create | replace : 0,
    start: concatenated([head, word32(numbers.indexOf(change.link))]),
    attributes: [
      [1, value],
      [2, value],
    ],
  };
}

const mainTable = 254;
const routeType = { unicast: 1, blackhole: 6 } as const;
const byAdministrator = 3;
/** Route scopes. `any` is used for deletions. */
const scope = { anywhere: 0, link: 253, any: 255 } as const;
const onLink = 4;
const routeAttribute = { to: 1, link: 4, via: 5, table: 15 } as const;

type OfRoute = Extract<KernelChange, { readonly do: `${"replace" | "delete"}Route` | `${"add" | "delete"}Blackhole` }>;

function route(change: OfRoute, numbers: Numbers): Parts {
  const prefix = change.to === "default" ? 0 : prefixOf(change.to);
  const isGone = change.do === "deleteRoute" || change.do === "deleteBlackhole";
  const way: Partial<Route> = "link" in change ? change : {};
  const { table = mainTable, via, link } = way;
  const isBlackhole = link === undefined;
  const near = via === undefined && !isBlackhole ? scope.link : scope.anywhere;
  const bytes = new Uint8Array(12);
  const type = isBlackhole ? routeType.blackhole : routeType.unicast;
  bytes.set([
    kernelFamily[familyOf(via ?? change.to)],
    prefix,
    0,
    0,
    table < 256 ? table : 0,
    isGone ? 0 : byAdministrator,
    isGone ? scope.any : near,
    type,
  ]);
  if (via !== undefined) viewOf(bytes).setUint32(8, onLink, true);
  return {
    type: isGone ? types.deleteRoute : types.newRoute,
    flags: isGone ? 0 : create | replace,
    start: bytes,
    attributes: [
      ...(prefix === 0 ? [] : [[routeAttribute.to, addressBytes(bareAddress(change.to))] as const]),
      ...(link === undefined ? [] : [[routeAttribute.link, word32(numbers.indexOf(link))] as const]),
      ...(via === undefined ? [] : [[routeAttribute.via, addressBytes(via)] as const]),
      [routeAttribute.table, word32(table)],
    ],
  };
}

const ruleAction = { lookup: 1, goto: 2, blackhole: 6 } as const;
const invertMatch = 2;
const ruleAttribute = { from: 3, goto: 4, priority: 6, mark: 10, table: 15, mask: 16, protocol: 21 } as const;
/** Rules are marked as kernel-owned, because systemd-networkd removes other programs' rules when it starts. */
const ofKernel = 2;

function rule(change: MarkRule & { readonly do: string }): Parts {
  const { do: action, priority, mark, mask, from, table = 0, isBlackhole, unmarkedGoto, family = 4 } = change;
  const bytes = new Uint8Array(12);
  const verdict = isBlackhole ? ruleAction.blackhole : unmarkedGoto === undefined ? ruleAction.lookup : ruleAction.goto;
  bytes.set([kernelFamily[family], 0, 0, 0, table < 256 ? table : 0, 0, 0, verdict]);
  if (unmarkedGoto !== undefined) viewOf(bytes).setUint32(8, invertMatch, true);
  return {
    type: action === "addRule" ? types.newRule : types.deleteRule,
    flags: action === "addRule" ? create | exclusive : 0,
    start: bytes,
    attributes: [
      [ruleAttribute.priority, word32(priority)],
      [ruleAttribute.mark, word32(mark)],
      [ruleAttribute.mask, word32(mask)],
      unmarkedGoto === undefined ? [ruleAttribute.table, word32(table)] : [ruleAttribute.goto, word32(unmarkedGoto)],
      ...(from === undefined ? [] : [[ruleAttribute.from, text(from)] as const]),
      [ruleAttribute.protocol, byte(ofKernel)],
    ],
  };
}

type OfNeighbour = Extract<
  KernelChange,
  { readonly do: `${"replace" | "delete"}${"Neighbour" | "Tunnel" | "Forwarding"}` }
>;

function neighbour(change: OfNeighbour, numbers: Numbers): Parts {
  const isGone = change.do.startsWith("delete");
  const isFrame = change.do.endsWith("Tunnel") || change.do.endsWith("Forwarding");
  const bytes = new Uint8Array(12);
  const view = viewOf(bytes);
  bytes[0] = "address" in change ? kernelFamily[familyOf(change.address)] : addressFamily.bridge;
  view.setInt32(4, numbers.indexOf(change.link), true);
  view.setUint16(8, isFrame ? fixed : permanent, true);
  bytes[10] = isFrame ? (change.do.endsWith("Tunnel") ? ofItself : ofMaster) : 0;
  const address = "to" in change ? change.to : "address" in change ? change.address : undefined;
  return {
    type: isGone ? types.deleteNeighbour : types.newNeighbour,
    flags: isGone ? 0 : create | replace,
    start: bytes,
    attributes: [
      ...(address === undefined ? [] : [[1, addressBytes(address)] as const]),
      ...("mac" in change ? [[2, macBytes(change.mac)] as const] : []),
    ],
  };
}
