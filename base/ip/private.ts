import { isInRange, parseIpRange } from "./range.ts";

/** 100.64.0.0/10 is used by VPNs such as Tailscale. */
const privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"].flatMap(
  (block) => parseIpRange(block) ?? [],
);

export function isPrivateAddress(address: string): boolean {
  return privateRanges.some((range) => isInRange(address, range));
}
