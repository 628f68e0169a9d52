import { BlockList, isIP, isIPv4, isIPv6 } from "node:net";
import { SkeinError } from "../../model/shared/error.ts";

/** An additional address that the API listens on. */
export type Host =
  | { readonly kind: "unix"; readonly path: string }
  /** The socket that systemd passes to the process (socket activation). */
  | { readonly kind: "fd" }
  | TcpHost;

export interface TcpHost {
  readonly kind: "tcp";
  /** An IP address. With TLS, it may also be a hostname. */
  readonly address: string;
  readonly port: number;
}

export interface HostRequest {
  /** In dockerd's format: "tcp://0.0.0.0:2376", "unix:///run/x.sock" or "fd://". */
  readonly text: string;
  /** The flag or environment variable that the address came from. */
  readonly source: string;
  readonly hasTls: boolean;
}

/** The ports that are registered for Docker's API. */
const [plainPort, tlsPort] = [2375, 2376];

/**
 * Parses an address like dockerd's `--host`. Throws SkeinError BAD_REQUEST if it is invalid, or is a non-loopback
 * address without TLS.
 */
export function parseHost(request: HostRequest): Host {
  const { text } = request;
  const [, scheme = "tcp", rest = ""] = /^(?:(\w*):\/\/)?(.*)$/s.exec(text) ?? [];
  if (scheme === "fd" && rest === "") return { kind: "fd" };
  if (scheme === "unix" && rest.startsWith("/")) return { kind: "unix", path: rest };
  const tcp = scheme === "tcp" ? parseTcp(rest, request) : undefined;
  if (tcp !== undefined) return tcp;
  throw invalidHost(
    request,
    "must have a form such as tcp://0.0.0.0:2376, tcp://[::1]:2375, unix:///run/skein/other.sock or fd://",
  );
}

function parseTcp(text: string, request: HostRequest): TcpHost | undefined {
  const [, inBrackets, name = "", digits = ""] = /^(?:\[(.*)\]|([\w.-]*))(?::(\d*))?$/.exec(text) ?? ["", "?"];
  const isValidHost = inBrackets === undefined ? isIPv4(name) || !/^[\d.]+$/.test(name) : isIPv6(inBrackets);
  if (!isValidHost) return undefined;
  const port = digits === "" ? (request.hasTls ? tlsPort : plainPort) : Number(digits);
  if (port < 1 || port > 65_535) throw invalidHost(request, "must have a port between 1 and 65535");
  const hostPart = inBrackets ?? name.toLowerCase();
  // dockerd also defaults to localhost.
  const address = hostPart === "" || hostPart === "localhost" ? "127.0.0.1" : hostPart;
  if (request.hasTls || isLoopback(address)) return { kind: "tcp", address, port };
  const hint = `add --tlsverify, or listen only on tcp://127.0.0.1:${port}`;
  throw invalidHost(request, `would give root access to anyone who can reach this address: ${hint}`);
}

function invalidHost({ source, text }: HostRequest, reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason: `${source}: "${text}" ${reason}` });
}

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("::1", "ipv6");

/** Whether the address is a loopback address. Hostnames are not resolved. */
export function isLoopback(address: string): boolean {
  return isIP(address) !== 0 && loopback.check(address, isIPv6(address) ? "ipv6" : "ipv4");
}

/** Formats the address as a URL for Docker clients. */
export function formatHostUrl({ address, port }: Pick<TcpHost, "address" | "port">): string {
  return `tcp://${isIPv6(address) ? `[${address}]` : address}:${port}`;
}

/** Whether the address is the wildcard address. */
export function isWildcard(address: string): boolean {
  return address === "0.0.0.0" || address === "::";
}

/**
 * Returns the paths of the additional Unix sockets. Throws SkeinError BAD_REQUEST if a path is the Docker Engine's
 * socket, because skeind would otherwise replace that socket.
 */
export function getExtraSocketPaths(settings: {
  readonly hosts: readonly Host[];
  readonly socket: string;
  readonly engineSocket: string;
}): readonly string[] {
  const paths = settings.hosts.flatMap((host) => (host.kind === "unix" ? [host.path] : []));
  if (paths.includes(settings.engineSocket)) {
    const reason = `--host unix://${settings.engineSocket} is the Docker Engine's own socket: choose another path`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return paths.filter((path) => path !== settings.socket);
}
