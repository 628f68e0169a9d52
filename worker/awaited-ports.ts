import { formatIpv6Groups } from "../base/ip/address.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import type { ContainerStatus } from "./container.ts";

/** The TCP ports that a container must be listening on before it receives traffic. */
export interface AwaitedPorts {
  readonly ports: readonly number[];
  /** Whether all of the ports must be open. If false, one open port is enough. */
  readonly all: boolean;
}

/**
 * Returns the ports that the task must listen on before it receives traffic. Returns undefined if no request can reach
 * the task through the data plane, or if the task's ports are unknown. An image's exposed ports are only a hint,
 * because many images list ports that the application opens only in certain configurations.
 */
export function getAwaitedPorts(task: TaskItem, { exposedPorts = [] }: ContainerStatus): AwaitedPorts | undefined {
  const isJob = task.desiredState === "complete";
  const usesOnlyEngineNetworks = task.attachments.length > 0 && task.attachments.every(({ address }) => address === "");
  const bypassesDataPlane = usesOnlyEngineNetworks && !task.ports.some(({ PublishMode }) => PublishMode === "ingress");
  if (isJob || bypassesDataPlane) return undefined;
  const publishedPorts = task.ports
    .filter(({ Protocol, TargetPort }) => Protocol === "tcp" && task.optionalPorts?.includes(TargetPort) !== true)
    .map(({ TargetPort }) => TargetPort);
  if (publishedPorts.length > 0) return { ports: publishedPorts, all: true };
  const isReachable = task.attachments.length > 0 && exposedPorts.length > 0;
  return isReachable ? { ports: exposedPorts, all: false } : undefined;
}

/** A listening TCP socket. An IPv4-mapped address is given as an IPv4 address. */
export interface ListeningSocket {
  readonly address: string;
  readonly port: number;
  /** Set if a socket on "::" is known to refuse IPv4 connections. */
  readonly isIpv6Only?: boolean;
}

export function isListening({ ports, all }: AwaitedPorts, sockets: readonly ListeningSocket[]): boolean {
  const isOpen = (port: number): boolean => sockets.some((socket) => socket.port === port && !isLoopback(socket));
  return all ? ports.every(isOpen) : ports.some(isOpen);
}

export function isLoopback({ address }: ListeningSocket): boolean {
  return address.startsWith("127.") || address === "::1";
}

/** Whether the socket accepts IPv4 connections to every address of the container. The proxies connect over IPv4. */
export function isIpv4Wildcard({ address, isIpv6Only }: ListeningSocket): boolean {
  return address === "0.0.0.0" || (address === "::" && isIpv6Only !== true);
}

export function formatSocket({ address, port, isIpv6Only }: ListeningSocket): string {
  const note = address === "::" && isIpv6Only === true ? " (IPv6 only)" : "";
  return address.includes(":") ? `[${address}]:${port}${note}` : `${address}:${port}`;
}

/** Parses /proc/PID/net/tcp, tcp6, udp or udp6. A UDP socket without a peer has the state 07. */
export function parseListeningSockets(table: string, protocol: "tcp" | "udp" = "tcp"): readonly ListeningSocket[] {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4}) [0-9A-F]+:0000 (0[7A]) /gm);
  const state = protocol === "tcp" ? "0A" : "07";
  return [...rows]
    .filter((row) => row[3] === state)
    .map(([, address = "", port = ""]) => ({
      address: parseAddress(address),
      port: Number.parseInt(port, 16),
    }));
}

/** The kernel prints each 32-bit word of an address in host byte order: 127.0.0.1 is 0100007F on x86 and ARM. */
function parseAddress(hex: string): string {
  const bytes = Buffer.from(hex.replace(/^0{16}FFFF0000/, ""), "hex").swap32();
  if (bytes.length === 4) return bytes.join(".");
  return formatIpv6Groups(Array.from({ length: 8 }, (_, group) => bytes.readUint16BE(2 * group)));
}
