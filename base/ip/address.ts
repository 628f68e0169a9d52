import { limits } from "../limit.ts";

const byte = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const ipv4 = new RegExp(`^${byte}\\.${byte}\\.${byte}\\.${byte}$`);

/**
 * Whether the text is an IPv4 address such as "10.0.1.3", without leading zeros, which some programs read as octal and
 * others refuse.
 */
export function isIpv4(text: string): boolean {
  return ipv4.test(text);
}

/**
 * An address that a single machine can have, as a node's data path needs it: not 0.0.0.0, which is none, and no
 * multicast or broadcast address. Of IPv6, a global or unique local one in canonical text, as the kernel lists it.
 */
export function isMachineAddress(text: string): boolean {
  if (/^(?:[23].|f[cd])..:/.test(text)) return isIpAddress(text) && canonicalAddress(text) === text;
  return isIpv4(text) && text !== "0.0.0.0" && text !== "255.255.255.255" && !/^(22[4-9]|23\d)\./.test(text);
}

/** An IPv4 address, or a subnet such as "10.0.0.0/8". */
export function isIpv4Block(text: string): boolean {
  const [address = "", prefix = "32", ...rest] = text.split("/", 3);
  return isIpv4(address) && /^(?:0|[1-9]\d?)$/.test(prefix) && Number(prefix) <= 32 && rest.length === 0;
}

/** An IPv4 or IPv6 address; a zone ("%eth0") would mean nothing on another machine. */
export function isIpAddress(text: string): boolean {
  return text.length <= limits.addressLengthMax && (isIpv4(text) || isIpv6(text));
}

export function isIpv6(text: string): boolean {
  const last = text.slice(text.lastIndexOf(":") + 1);
  const inGroups = isIpv4(last) ? `${text.slice(0, -last.length)}0:0` : text;
  const halves = inGroups.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const groups = halves.flat();
  const isWhole = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
  return isWhole && groups.every((group) => /^[\da-f]{1,4}$/i.test(group));
}

/** An IPv6 address, or a subnet such as "fd00::/64". */
export function isIpv6Block(text: string): boolean {
  const [address = "", prefix = "128", ...rest] = text.split("/", 3);
  return isIpv6(address) && /^(?:0|[1-9]\d{0,2})$/.test(prefix) && Number(prefix) <= 128 && rest.length === 0;
}

export type IpFamily = 4 | 6;

/** The family of a valid address or subnet. */
export function familyOf(address: string): IpFamily {
  return address.includes(":") ? 6 : 4;
}

/** The one text of a valid address, so that equal addresses are equal strings. */
export function canonicalAddress(address: string): string {
  return familyOf(address) === 4 ? address : ipv6Text(ipv6Groups(address));
}

/** The eight 16-bit groups of a valid IPv6 address. */
export function ipv6Groups(address: string): readonly number[] {
  const [left = [], right = []] = address
    .split("::")
    .map((half) => (half === "" ? [] : half.split(":").flatMap(groupsIn)));
  return [...left, ...Array.from({ length: 8 - left.length - right.length }, () => 0), ...right];
}

function groupsIn(part: string): readonly number[] {
  if (!part.includes(".")) return [Number.parseInt(part, 16)];
  const number = part.split(".").reduce((above, next) => above * 256 + Number(next), 0);
  return [number >>> 16, number & 0xffff];
}

/** The canonical text of RFC 5952: lower case, and "::" for the first of the longest runs of two or more zeros. */
export function ipv6Text(groups: readonly number[]): string {
  let [end, longest, run] = [0, 0, 0];
  for (const [at, group] of groups.entries()) {
    run = group === 0 ? run + 1 : 0;
    if (run > longest) [end, longest] = [at + 1, run];
  }
  const parts = groups.map((group) => group.toString(16));
  return longest < 2 ? parts.join(":") : `${parts.slice(0, end - longest).join(":")}::${parts.slice(end).join(":")}`;
}
