import { BlockList, isIP } from "node:net";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy URL for a request, based on `http_proxy`, `https_proxy` and `no_proxy` in lower or upper case.
 * Node's built-in matching is not used, because it does not support CIDR ranges or subdomains. Docker users often put
 * both in `no_proxy`.
 */
export function selectProxy(target: URL, environment: Environment): URL | undefined {
  const readVariable = (name: string): string => (environment[name] || environment[name.toUpperCase()] || "").trim();
  const variable = target.protocol === "https:" ? "https_proxy" : "http_proxy";
  const value = readVariable(variable);
  if (value === "") return undefined;
  const exclusions = [
    ...loopbackHosts,
    ...readVariable("no_proxy")
      .toLowerCase()
      .split(/[\s,]+/),
  ];
  if (exclusions.some((entry) => matchesExclusion(target, entry))) return undefined;
  const proxy = URL.parse(value.includes("://") ? value : `http://${value}`);
  // The value is left out of the error because it may contain a password.
  if (proxy === null || !["http:", "https:"].includes(proxy.protocol))
    throw new Error(`invalid ${variable}: expected http://HOST:PORT or https://HOST:PORT`);
  return proxy;
}

const loopbackHosts: readonly string[] = ["localhost", "127.0.0.0/8", "::1"];

function matchesExclusion(target: URL, entry: string): boolean {
  if (entry === "*") return true;
  const port = target.port || (target.protocol === "https:" ? "443" : "80");
  // Remove the port from the `no_proxy` entry if it equals the target's port. Skip this step for a bare IPv6 address,
  // whose last group could be mistaken for a port.
  const pattern = withoutBrackets(isIP(entry) === 6 ? entry : entry.replace(new RegExp(`:${port}$`), ""));
  const host = withoutBrackets(target.hostname).replace(/\.$/, "");
  if (isIP(host) !== 0) return containsAddress(pattern, host);
  const domain = pattern.replace(/^\*?\./, "");
  return domain !== "" && (host === domain || host.endsWith(`.${domain}`));
}

/**
 * Returns true if `range` (an IP address or a CIDR block) contains the address. An invalid range contains no address.
 */
function containsAddress(range: string, address: string): boolean {
  const [, network = "", prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
  const [family, maxPrefixLength] = isIP(address) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const bits = Number(prefix ?? maxPrefixLength);
  if (isIP(network) !== isIP(address) || bits > maxPrefixLength) return false;
  const list = new BlockList();
  list.addSubnet(network, bits, family);
  return list.check(address, family);
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, "$1");
}
