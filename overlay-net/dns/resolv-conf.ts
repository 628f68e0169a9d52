import { isIpAddress, isIpv4 } from "../../base/ip/address.ts";

/** The nameserver settings in a resolv.conf file. */
export interface ResolvConf {
  /** IPv4 and IPv6 addresses. IPv6 addresses may include a zone, such as "fe80::1%eth0". */
  readonly nameservers: readonly string[];
  /** Whether queries are distributed across the nameservers. */
  readonly rotate: boolean;
  /** The number of attempts per nameserver, and the delay between attempts. */
  readonly attempts: number;
  readonly timeoutMs: number;
}

/** The C library and Docker use at most three nameservers. */
const maxNameservers = 3;
/**
 * The default retry timeout is shorter than the C library's five seconds, because the Docker Engine abandons a query in
 * less than five seconds.
 */
const defaults = { attempts: 2, timeoutMs: 1_500 } as const;
const optionLimits = { attempts: 5, timeoutS: 30 } as const;
const systemdStubAddress = "127.0.0.53";

/** The nameservers that Docker gives to containers if the host has no nameservers. */
export const dockerDefaultNameservers = ["8.8.8.8", "8.8.4.4"] as const;

/** Accepts any syntax that the C library or Docker accepts, including trailing comments and arbitrary whitespace. */
export function parseResolvConf(text: string): ResolvConf {
  const lines = text.split("\n").map((line) =>
    line
      .replace(/[#;].*/s, "")
      .trim()
      .split(/\s+/),
  );
  const getValues = (keyword: string): readonly string[][] =>
    lines.flatMap(([first, ...values]) => (first === keyword ? [values] : []));
  const options = getValues("options").flat();
  const getNumericOption = (name: string): number | undefined => {
    const value = options.findLast((option) => option.startsWith(`${name}:`))?.slice(name.length + 1) ?? "";
    return /^\d+$/.test(value) ? Math.max(1, Number(value)) : undefined;
  };
  const timeoutSeconds = getNumericOption("timeout");
  return {
    nameservers: getValues("nameserver").flatMap(([address = ""]) => normalizeAddress(address) ?? []),
    rotate: options.includes("rotate"),
    attempts: Math.min(getNumericOption("attempts") ?? defaults.attempts, optionLimits.attempts),
    timeoutMs:
      timeoutSeconds === undefined ? defaults.timeoutMs : Math.min(timeoutSeconds, optionLimits.timeoutS) * 1_000,
  };
}

/**
 * Returns whether the only nameserver is the stub resolver of systemd-resolved. In that case, a separate file lists the
 * upstream servers.
 */
export function isSystemdStub({ nameservers }: ResolvConf): boolean {
  return nameservers.length === 1 && nameservers[0] === systemdStubAddress;
}

export interface NameserverSelectionOptions {
  readonly host: ResolvConf;
  /**
   * The parsed contents of the file that lists systemd-resolved's upstream servers. Set if `host` lists only the stub
   * resolver.
   */
  readonly systemd?: ResolvConf | undefined;
  /** Returns whether an IPv4 address belongs to a Skein resolver. Querying such an address would create a loop. */
  readonly isSkeinResolver: (address: string) => boolean;
  /** Used if the host's file lists no nameservers. */
  readonly fallback: readonly string[];
}

/** Returns the nameservers to query, in order. */
export function selectNameservers({
  host,
  systemd,
  isSkeinResolver,
  fallback,
}: NameserverSelectionOptions): readonly string[] {
  const getUsableNameservers = ({ nameservers }: ResolvConf): readonly string[] =>
    [...new Set(nameservers)]
      .filter((address) => !(isIpv4(address) && isSkeinResolver(address)))
      .slice(0, maxNameservers);
  if (host.nameservers.length === 0) return fallback;
  // As in Docker, the upstream servers of systemd-resolved are queried before its stub resolver. The stub has two
  // drawbacks: it refuses single-label names, and it resolves the host's name to a loopback address from the host's
  // /etc/hosts. The stub remains as a last resort, because only the stub can resolve names through a VPN.
  return systemd === undefined
    ? getUsableNameservers(host)
    : [...new Set([...getUsableNameservers(systemd), ...getUsableNameservers(host)])];
}

/**
 * Normalizes an IP address for use with sockets. Returns undefined for any other string, because a socket would try to
 * resolve that string as a hostname.
 */
function normalizeAddress(text: string): string | undefined {
  const [, address = "", zone = ""] = /^([^%]*)(%[^%/]{1,15})?$/.exec(text) ?? [];
  if (!isIpAddress(address) || (zone !== "" && isIpv4(address))) return undefined;
  const mappedIpv4 = /^::ffff:([\d.]+)$/i.exec(address)?.[1] ?? "";
  return isIpv4(mappedIpv4) ? mappedIpv4 : address + zone;
}
