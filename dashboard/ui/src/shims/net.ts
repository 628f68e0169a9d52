import { isIpAddress, isIpv4 } from "../../../../base/ip/address.ts";

export const isIPv4 = isIpv4;

export function isIP(text: string): number {
  if (!isIpAddress(text)) return 0;
  return isIpv4(text) ? 4 : 6;
}
