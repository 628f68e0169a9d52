import { concatBytes, toDataView } from "../../base/bytes.ts";
import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import { encodeAddress, encodeMac, getPrefixLength, kernelFamily } from "./address.ts";
import {
  type Attribute,
  byte,
  encodeMessage,
  encodeString,
  encodeUint16BigEndian,
  encodeUint32,
  type Header,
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
      readonly peer: VethEnd;
    }
  | ({ readonly do: "addVxlan"; readonly link: string; readonly group?: number } & NewVxlan)
  | { readonly do: "up"; readonly link: string; readonly master?: string }
  /**
   * Disables learning and enables neighbour suppression on a bridge port, so that the bridge answers ARP and ND
   * requests.
   */
  | { readonly do: "suppressPort"; readonly link: string }
  /** Lets the bridge send a frame back out of the port on which it arrived. */
  | { readonly do: "setHairpin"; readonly link: string; readonly isOn: boolean }
  | { readonly do: "deleteLink"; readonly link: string }
  | { readonly do: "setMtu"; readonly link: string; readonly mtu: number }
  | { readonly do: "addAddress" | "deleteAddress"; readonly link: string; readonly address: string }
  | ({ readonly do: "replaceRoute" | "deleteRoute" } & Route)
  | { readonly do: "addBlackhole" | "deleteBlackhole"; readonly to: string }
  | ({ readonly do: "addRule" | "deleteRule" } & MarkRule)
  /** A permanent neighbour entry. */
  | { readonly do: "replaceNeighbour"; readonly link: string; readonly address: string; readonly mac: string }
  | { readonly do: "deleteNeighbour"; readonly link: string; readonly address: string }
  /** Sets or deletes the tunnel endpoint that receives a VXLAN's frames for a MAC address. */
  | { readonly do: "replaceTunnel" | "deleteTunnel"; readonly link: string; readonly mac: string; readonly to: string }
  /** A bridge forwarding entry, which maps a MAC address to a bridge port. */
  | { readonly do: "replaceForwarding" | "deleteForwarding"; readonly link: string; readonly mac: string };

/** One end of a veth pair, which may be created in another namespace. */
interface VethEnd {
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
  /**
   * The network namespace in which to create the interface. The interface's UDP socket stays in the namespace from
   * which the change is applied.
   */
  readonly namespace?: string;
}

interface Route {
  /**
   * A subnet such as "10.0.1.0/24", or "default". A default route has the same IP family as `via`, or IPv4 if `via` is
   * absent.
   */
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
  /** Inverts the match: packets without the mark jump to the rule with this priority. */
  readonly unmarkedGoto?: number;
}

/** Resolves interface names to indexes, and namespace paths to file descriptors. */
export interface KernelHandles {
  indexOf(link: string): number;
  getDescriptor(namespace: string): number;
}

const request = 0x1;
const ackFlag = 0x4;
const replaceFlag = 0x100;
const exclusiveFlag = 0x200;
const createFlag = 0x400;
const addressFamily = { any: 0, bridge: 7 } as const;
const upFlag = 1;
const permanentState = 0x80;
/** A static entry that never ages: NUD_NOARP and NUD_REACHABLE. */
const staticState = 0x42;
const [selfFlag, masterFlag] = [2, 4];

/** Encodes the change as a netlink message. */
export function encodeChange(change: KernelChange, sequence: number, handles: KernelHandles): Uint8Array {
  const { type, flags, start, attributes } = buildMessageParts(change, handles);
  const header: Header = { type, flags: flags | request | ackFlag, sequence };
  return encodeMessage(header, start, attributes);
}

/** Returns the interfaces whose indexes the change needs. They must already exist. */
export function getRequiredLinks(change: KernelChange): readonly string[] {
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

interface MessageParts {
  readonly type: number;
  readonly flags: number;
  readonly start: Uint8Array;
  readonly attributes: readonly Attribute[];
}

const messageTypes = {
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

function buildMessageParts(change: KernelChange, handles: KernelHandles): MessageParts {
  switch (change.do) {
    case "addBridge":
    case "addVeth":
    case "addVxlan":
      return {
        type: messageTypes.newLink,
        flags: createFlag | exclusiveFlag,
        start: encodeLinkHeader(),
        attributes: buildNewLink(change, handles),
      };
    case "up": {
      const { link, master } = change;
      const attributes: Attribute[] = [[linkAttribute.name, encodeString(link)]];
      if (master !== undefined) attributes.push([linkAttribute.master, encodeUint32(handles.indexOf(master))]);
      return { type: messageTypes.newLink, flags: 0, start: encodeLinkHeader({ up: true }), attributes };
    }
    case "setHairpin":
    case "suppressPort": {
      const start = encodeLinkHeader({ family: addressFamily.bridge, index: handles.indexOf(change.link) });
      const port: Attribute[] =
        change.do === "setHairpin"
          ? [[portAttribute.hairpin, byte(Number(change.isOn))]]
          : [
              [portAttribute.learning, byte(0)],
              [portAttribute.suppressNeighbours, byte(1)],
            ];
      return { type: messageTypes.setLink, flags: 0, start, attributes: [[linkAttribute.protocolInfo, port]] };
    }
    case "deleteLink":
      return {
        type: messageTypes.deleteLink,
        flags: 0,
        start: encodeLinkHeader(),
        attributes: [[linkAttribute.name, encodeString(change.link)]],
      };
    case "setMtu": {
      const start = encodeLinkHeader({ index: handles.indexOf(change.link) });
      return {
        type: messageTypes.setLink,
        flags: 0,
        start,
        attributes: [[linkAttribute.mtu, encodeUint32(change.mtu)]],
      };
    }
    case "addAddress":
    case "deleteAddress":
      return buildAddressParts(change, handles);
    case "replaceRoute":
    case "deleteRoute":
    case "addBlackhole":
    case "deleteBlackhole":
      return buildRouteParts(change, handles);
    case "addRule":
    case "deleteRule":
      return buildRuleParts(change);
    default:
      return buildNeighbourParts(change, handles);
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
const portAttribute = { hairpin: 4, learning: 8, suppressNeighbours: 32 } as const;
const bridgeAttribute = { forwardDelay: 1, ageingTime: 4, multicastSnooping: 23 } as const;
const vxlanAttribute = { id: 1, local: 4, learning: 7, port: 15, local6: 17 } as const;

function encodeLinkHeader({ family = addressFamily.any, index = 0, up = false }: LinkHeader = {}): Uint8Array {
  const bytes = new Uint8Array(16);
  const view = toDataView(bytes);
  bytes[0] = family;
  view.setInt32(4, index, true);
  view.setUint32(8, up ? upFlag : 0, true);
  view.setUint32(12, up ? upFlag : 0, true);
  return bytes;
}

interface LinkHeader {
  readonly family?: number;
  readonly index?: number;
  readonly up?: boolean;
}

type NewLink = Extract<KernelChange, { readonly do: "addBridge" | "addVeth" | "addVxlan" }>;

function buildNewLink(change: NewLink, handles: KernelHandles): readonly Attribute[] {
  const linkAttributes = buildLinkAttributes(change, handles);
  if (change.do === "addBridge") {
    // Without these settings, the bridge would drop frames for its first fifteen seconds, expire forwarding entries and
    // snoop on multicast traffic.
    const data: Attribute[] = [
      [bridgeAttribute.forwardDelay, encodeUint32(0)],
      [bridgeAttribute.ageingTime, encodeUint32(0)],
      [bridgeAttribute.multicastSnooping, byte(0)],
    ];
    return [...linkAttributes, [linkAttribute.info, kind("bridge", data)]];
  }
  if (change.do === "addVeth") {
    const peer = concatBytes([
      encodeLinkHeader(),
      ...buildLinkAttributes(change.peer, handles).map(encodeSingleAttribute),
    ]);
    return [...linkAttributes, [linkAttribute.info, kind("veth", [[1, peer]])]];
  }
  const data: Attribute[] = [
    [vxlanAttribute.id, encodeUint32(change.vni)],
    [getFamily(change.local) === 6 ? vxlanAttribute.local6 : vxlanAttribute.local, encodeAddress(change.local)],
    [vxlanAttribute.learning, byte(0)],
    [vxlanAttribute.port, encodeUint16BigEndian(change.port)],
  ];
  return [...linkAttributes, [linkAttribute.info, kind("vxlan", data)]];
}

function buildLinkAttributes(
  end: VethEnd & { readonly group?: number },
  { getDescriptor }: KernelHandles,
): readonly Attribute[] {
  const { link, mac, mtu, group, namespace } = end;
  return [
    [linkAttribute.name, encodeString(link)],
    [linkAttribute.mtu, encodeUint32(mtu)],
    ...(mac === undefined ? [] : [[linkAttribute.mac, encodeMac(mac)] as const]),
    ...(group === undefined ? [] : [[linkAttribute.group, encodeUint32(group)] as const]),
    ...(namespace === undefined ? [] : [[linkAttribute.namespace, encodeUint32(getDescriptor(namespace))] as const]),
  ];
}

function kind(name: string, data: readonly Attribute[]): readonly Attribute[] {
  return [
    [1, encodeString(name)],
    [2, data],
  ];
}

/**
 * Encodes a single attribute. This is needed for a veth peer, whose attribute contains a struct followed by further
 * attributes.
 */
function encodeSingleAttribute(attribute: Attribute): Uint8Array {
  return encodeMessage({ type: 0, flags: 0, sequence: 0 }, new Uint8Array(), [attribute]).subarray(16);
}

/** The flag that disables duplicate address detection, so that an IPv6 address can be used immediately. */
const noDadFlag = 2;

function buildAddressParts(
  change: Extract<KernelChange, { readonly do: `${string}Address` }>,
  handles: KernelHandles,
): MessageParts {
  const family = getFamily(change.address);
  const value = encodeAddress(stripPrefixLength(change.address));
  const head = Uint8Array.of(kernelFamily[family], getPrefixLength(change.address), family === 6 ? noDadFlag : 0, 0);
  return {
    type: change.do === "addAddress" ? messageTypes.newAddress : messageTypes.deleteAddress,
    flags: change.do === "addAddress" ? createFlag | replaceFlag : 0,
    start: concatBytes([head, encodeUint32(handles.indexOf(change.link))]),
    attributes: [
      [1, value],
      [2, value],
    ],
  };
}

const mainTable = 254;
const routeType = { unicast: 1, blackhole: 6 } as const;
const bootProtocol = 3;
/** Route scopes. `any` is used for deletions. */
const scope = { anywhere: 0, link: 253, any: 255 } as const;
const onLinkFlag = 4;
const routeAttribute = { to: 1, link: 4, via: 5, table: 15 } as const;

type RouteChange = Extract<
  KernelChange,
  { readonly do: `${"replace" | "delete"}Route` | `${"add" | "delete"}Blackhole` }
>;

function buildRouteParts(change: RouteChange, handles: KernelHandles): MessageParts {
  const prefix = change.to === "default" ? 0 : getPrefixLength(change.to);
  const isDelete = change.do === "deleteRoute" || change.do === "deleteBlackhole";
  const target: Partial<Route> = "link" in change ? change : {};
  const { table = mainTable, via, link } = target;
  const isBlackhole = link === undefined;
  const routeScope = via === undefined && !isBlackhole ? scope.link : scope.anywhere;
  const bytes = new Uint8Array(12);
  const type = isBlackhole ? routeType.blackhole : routeType.unicast;
  bytes.set([
    kernelFamily[getFamily(via ?? change.to)],
    prefix,
    0,
    0,
    table < 256 ? table : 0,
    isDelete ? 0 : bootProtocol,
    isDelete ? scope.any : routeScope,
    type,
  ]);
  if (via !== undefined) toDataView(bytes).setUint32(8, onLinkFlag, true);
  return {
    type: isDelete ? messageTypes.deleteRoute : messageTypes.newRoute,
    flags: isDelete ? 0 : createFlag | replaceFlag,
    start: bytes,
    attributes: [
      ...(prefix === 0 ? [] : [[routeAttribute.to, encodeAddress(stripPrefixLength(change.to))] as const]),
      ...(link === undefined ? [] : [[routeAttribute.link, encodeUint32(handles.indexOf(link))] as const]),
      ...(via === undefined ? [] : [[routeAttribute.via, encodeAddress(via)] as const]),
      [routeAttribute.table, encodeUint32(table)],
    ],
  };
}

const ruleAction = { lookup: 1, goto: 2, blackhole: 6 } as const;
const invertMatchFlag = 2;
const ruleAttribute = { from: 3, goto: 4, priority: 6, mark: 10, table: 15, mask: 16, protocol: 21 } as const;
/**
 * Skein marks its routing rules as created by the kernel, because systemd-networkd removes the rules of other programs
 * when it starts.
 */
const kernelProtocol = 2;

function buildRuleParts(change: MarkRule & { readonly do: string }): MessageParts {
  const { do: action, priority, mark, mask, from, table = 0, isBlackhole, unmarkedGoto, family = 4 } = change;
  const bytes = new Uint8Array(12);
  const ruleType = isBlackhole
    ? ruleAction.blackhole
    : unmarkedGoto === undefined
      ? ruleAction.lookup
      : ruleAction.goto;
  bytes.set([kernelFamily[family], 0, 0, 0, table < 256 ? table : 0, 0, 0, ruleType]);
  if (unmarkedGoto !== undefined) toDataView(bytes).setUint32(8, invertMatchFlag, true);
  return {
    type: action === "addRule" ? messageTypes.newRule : messageTypes.deleteRule,
    flags: action === "addRule" ? createFlag | exclusiveFlag : 0,
    start: bytes,
    attributes: [
      [ruleAttribute.priority, encodeUint32(priority)],
      [ruleAttribute.mark, encodeUint32(mark)],
      [ruleAttribute.mask, encodeUint32(mask)],
      unmarkedGoto === undefined
        ? [ruleAttribute.table, encodeUint32(table)]
        : [ruleAttribute.goto, encodeUint32(unmarkedGoto)],
      ...(from === undefined ? [] : [[ruleAttribute.from, encodeString(from)] as const]),
      [ruleAttribute.protocol, byte(kernelProtocol)],
    ],
  };
}

type NeighbourChange = Extract<
  KernelChange,
  { readonly do: `${"replace" | "delete"}${"Neighbour" | "Tunnel" | "Forwarding"}` }
>;

function buildNeighbourParts(change: NeighbourChange, handles: KernelHandles): MessageParts {
  const isDelete = change.do.startsWith("delete");
  const isFdbEntry = change.do.endsWith("Tunnel") || change.do.endsWith("Forwarding");
  const bytes = new Uint8Array(12);
  const view = toDataView(bytes);
  bytes[0] = "address" in change ? kernelFamily[getFamily(change.address)] : addressFamily.bridge;
  view.setInt32(4, handles.indexOf(change.link), true);
  view.setUint16(8, isFdbEntry ? staticState : permanentState, true);
  bytes[10] = isFdbEntry ? (change.do.endsWith("Tunnel") ? selfFlag : masterFlag) : 0;
  const address = "to" in change ? change.to : "address" in change ? change.address : undefined;
  return {
    type: isDelete ? messageTypes.deleteNeighbour : messageTypes.newNeighbour,
    flags: isDelete ? 0 : createFlag | replaceFlag,
    start: bytes,
    attributes: [
      ...(address === undefined ? [] : [[1, encodeAddress(address)] as const]),
      ...("mac" in change ? [[2, encodeMac(change.mac)] as const] : []),
    ],
  };
}
