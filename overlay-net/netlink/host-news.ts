import { gatewayGroup, linkNames } from "../link-name.ts";
import { kernelFamily } from "./address.ts";
import type { Link } from "./observed.ts";
import { attributesIn, type Message, number32In, textIn, viewOf } from "./wire.ts";

/** The groups of the kernel's news of addresses, routes, routing rules and interface settings, as bits. */
const ipv4Groups = 0x10 | 0x40 | 0x80 | (1 << 23);
const ipv6Groups = 0x100 | 0x400 | (1 << 18) | (1 << 24);
const linkGroup = 0x1;
export const newsGroups = linkGroup | ipv4Groups | ipv6Groups;

const types = {
  newLink: 16,
  deleteLink: 17,
  newAddress: 20,
  deleteAddress: 21,
  newRoute: 24,
  deleteRoute: 25,
  newSetting: 80,
  deleteSetting: 81,
} as const;
/** The protocol of routes that the kernel keeps by itself, such as that of a bridge whose first container begins. */
const ofKernel = 2;
const ofAdvertisement = 9;
const globalScope = 0;
const linkAttribute = { name: 3, mtu: 4, group: 27 } as const;
const [forwardingAttribute, rpFilterAttribute] = [2, 3];
const looseFilter = 2;
const isUp = 1;
/** What the kernel says to have changed of a new link. */
const everything = 0xffffffff;

/**
 * Whether the news may mean that the data path has lost something. `ownPort` is the netlink port of Skein's own changes. Of links, only those
 * that Skein needs count, because each container that starts or ends brings news of others.
 */
export function isDisturbing(message: Message, ownPort: number | undefined): boolean {
  if (ownPort !== undefined && message.port === ownPort) return false;
  const { type, body } = message;
  switch (type) {
    case types.deleteLink:
      return isNeeded(body);
    case types.newLink:
      return isNeeded(body) && wasTakenDown(body);
    case types.newRoute:
    case types.deleteRoute:
      return body[5] !== ofKernel && body[5] !== ofAdvertisement;
    // Each router advertisement renews IPv6 addresses, and each container on the engine's bridge brings a link-local one.
    case types.newAddress:
      return body[0] !== kernelFamily[6];
    case types.deleteAddress:
      return body[0] !== kernelFamily[6] || body[3] === globalScope;
    case types.newSetting:
      return isForwardingOff(body);
    case types.deleteSetting:
      return false;
    default:
      return true; // Routing rules.
  }
}

/** Whether an interface's reverse-path filter was set to another value than Skein's. The kernel announces none of its other sysctls. */
export function isRpFilterChange({ type, body }: Message): boolean {
  if (type !== types.newSetting) return false;
  const attributes = attributesIn(body, 4);
  return attributes.size === 2 && (number32In(attributes.get(rpFilterAttribute)) ?? looseFilter) !== looseFilter;
}

/** Whether the news is that the interface has another MTU than this. */
export function isResized({ type, body }: Message, { name, mtu }: Pick<Link, "name" | "mtu">): boolean {
  if (type !== types.newLink) return false;
  const attributes = attributesIn(body, 16);
  return (
    (number32In(attributes.get(linkAttribute.mtu)) ?? mtu) !== mtu &&
    textIn(attributes.get(linkAttribute.name)) === name
  );
}

function wasTakenDown(link: Uint8Array): boolean {
  const [flags, changed] = [viewOf(link).getUint32(8, true), viewOf(link).getUint32(12, true)];
  return (flags & isUp) === 0 && (changed & isUp) !== 0 && changed !== everything;
}

/** A new interface is announced with all its settings, a change with one besides the interface's index. */
function isForwardingOff(setting: Uint8Array): boolean {
  const attributes = attributesIn(setting, 4);
  return attributes.size === 2 && number32In(attributes.get(forwardingAttribute)) === 0;
}

function isNeeded(link: Uint8Array): boolean {
  const attributes = attributesIn(link, 16);
  return (
    textIn(attributes.get(linkAttribute.name)) === linkNames.mesh ||
    number32In(attributes.get(linkAttribute.group)) === gatewayGroup
  );
}
