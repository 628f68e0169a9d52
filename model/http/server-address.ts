import { isIpv6 } from "../../base/ip/address.ts";

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

const dnsPort = 53;

/** Parses a nameserver's address: HOST, HOST:PORT, IPV6 or [IPV6]:PORT. */
export function parseServerAddress(text: string): ServerAddress | undefined {
  if (isIpv6(text)) return { host: text, port: dnsPort };
  const [, ipv6, name, port = String(dnsPort)] =
    /^(?:\[([^\]]+)\]|([a-zA-Z0-9][a-zA-Z0-9.-]{0,252}))(?::([1-9]\d{0,4}))?$/.exec(text) ?? [];
  const host = ipv6 !== undefined && isIpv6(ipv6) ? ipv6 : name;
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}
