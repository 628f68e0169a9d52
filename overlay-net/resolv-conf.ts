import { isIpAddress, isIpv4 } from "../base/ip/address.ts";

/** What a resolv.conf says about asking nameservers. */
export interface ResolvConf {
  /** IPv4 and IPv6 addresses, the latter with a zone ("fe80::1%eth0") if the file names one. */
  readonly nameservers: readonly string[];
  /** Whether queries are to be spread over the nameservers. */
  readonly rotate: boolean;
  /** How often one nameserver is sent a query, and the time between. */
  readonly attempts: number;
  readonly timeoutMs: number;
}

/** The C library and Docker ask at most three nameservers. */
const serversMax = 3;
/** The C library waits five seconds before it sends a query again, but by then the engine has given up. */
const defaults = { attempts: 2, timeoutMs: 1_500 } as const;
const bounds = { attempts: 5, timeoutS: 30 } as const;
const systemdStub = "127.0.0.53";

/** What Docker gives to containers on a host without any nameserver. */
export const dockerFallback = ["8.8.8.8", "8.8.4.4"] as const;

/** Reads what the C library and Docker read, together: comments may follow a value, and any white space may be around it. */
export function parseResolvConf(text: string): ResolvConf {
  const lines = text.split("\n").map((line) =>
    line
      .replace(/[#;].*/s, "")
      .trim()
      .split(/\s+/),
  );
  const valuesOf = (keyword: string): readonly string[][] =>
    lines.flatMap(([first, ...values]) => (first === keyword ? [values] : []));
  const options = valuesOf("options").flat();
  const numberOf = (name: string): number | undefined => {
    const value = options.findLast((option) => option.startsWith(`${name}:`))?.slice(name.length + 1) ?? "";
    return /^\d+$/.test(value) ? Math.max(1, Number(value)) : undefined;
  };
  const timeoutS = numberOf("timeout");
  return {
    nameservers: valuesOf("nameserver").flatMap(([address = ""]) => addressIn(address) ?? []),
    rotate: options.includes("rotate"),
    attempts: Math.min(numberOf("attempts") ?? defaults.attempts, bounds.attempts),
    timeoutMs: timeoutS === undefined ? defaults.timeoutMs : Math.min(timeoutS, bounds.timeoutS) * 1_000,
  };
}

/** Whether systemd-resolved manages the nameservers, so that those it asks itself are in a file of its own. */
export function isSystemdStub({ nameservers }: ResolvConf): boolean {
  return nameservers.length === 1 && nameservers[0] === systemdStub;
}

export interface NameserverChoice {
  readonly host: ResolvConf;
  /** systemd-resolved's own file, if `host` names only its stub. */
  readonly systemd?: ResolvConf | undefined;
  /** Whether an IPv4 address belongs to Skein's own resolvers, which would forward the query back. */
  readonly isOurs: (address: string) => boolean;
  /** For a host whose file names no nameserver at all. */
  readonly fallback: readonly string[];
}

/** The nameservers to ask, in their order. */
export function nameserversOf({ host, systemd, isOurs, fallback }: NameserverChoice): readonly string[] {
  const usable = ({ nameservers }: ResolvConf): readonly string[] =>
    [...new Set(nameservers)].filter((address) => !(isIpv4(address) && isOurs(address))).slice(0, serversMax);
  if (host.nameservers.length === 0) return fallback;
  // As Docker does, the stub's own nameservers come first: the stub refuses names without a dot, and knows the host's /etc/hosts, where the
  // host's name is a loopback address. It comes last because it alone knows which names belong to a VPN.
  return systemd === undefined ? usable(host) : [...new Set([...usable(systemd), ...usable(host)])];
}

/** The address in a form that sockets take; undefined for what is no address, which a socket would look up as a name. */
function addressIn(text: string): string | undefined {
  const [, address = "", zone = ""] = /^([^%]*)(%[^%/]{1,15})?$/.exec(text) ?? [];
  if (!isIpAddress(address) || (zone !== "" && isIpv4(address))) return undefined;
  const mapped = /^::ffff:([\d.]+)$/i.exec(address)?.[1] ?? "";
  return isIpv4(mapped) ? mapped : address + zone;
}
