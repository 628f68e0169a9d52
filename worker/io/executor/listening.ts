import { readFileSync } from "node:fs";
import { connect } from "node:net";
import type { Clock } from "../../../base/clock.ts";
import { wait } from "../../../base/io/wait.ts";
import { maxReportedListeners } from "../../../model/task/closed-ports.ts";
import {
  type AwaitedPorts,
  formatSocket,
  isIpv4Wildcard,
  isListening,
  isLoopback,
  type ListeningSocket,
  parseListeningSockets,
} from "../../awaited-ports.ts";
import type { PortCheck } from "../../route-readiness.ts";

/**
 * After this time, a task receives traffic even if a published or exposed port is not open yet, because some tasks never
 * open such a port.
 */
export const listenTimeoutMs = 5_000;
const pollMs = { first: 10, most: 100 } as const;
const connectTimeoutMs = 1_000;
/** The address of the DNS server that the engine runs inside each container's network namespace. */
const engineDnsAddress = "127.0.0.11";

/**
 * Returns the listening TCP sockets in a network namespace. If the result is undefined, the caller falls back
 * to reading /proc, which is much slower.
 */
export type OpenPortLister = (namespace: string) => readonly ListeningSocket[] | undefined;

interface SocketSource {
  readonly openPorts: OpenPortLister | undefined;
  /** The procfs directory of the container's process, such as "/proc/42". */
  readonly directory: string;
}

export interface ListeningOptions extends SocketSource {
  readonly ports: AwaitedPorts;
  /** Whether the container is still running, according to the engine's last report. */
  isRunning(): boolean;
  readonly clock: Pick<Clock, "monotonic">;
  readonly signal: AbortSignal;
}

/**
 * Resolves when the container listens on the ports, when it exits, or after `listenTimeoutMs`. Rejects if the signal
 * aborts. This function reads the kernel's socket list instead of connecting to the ports, because the application
 * might log or count a test connection.
 */
export async function waitUntilListening(options: ListeningOptions): Promise<void> {
  const { ports, isRunning, clock, signal } = options;
  const startedAt = clock.monotonic();
  while (isRunning()) {
    const elapsedMs = clock.monotonic() - startedAt;
    if (elapsedMs >= listenTimeoutMs || isContainerListening(ports, options)) return;
    // Poll less often as time passes. This saves CPU time when many containers are starting at once.
    await wait(Math.min(pollMs.first + elapsedMs / 4, pollMs.most), signal);
  }
}

export function isContainerListening(ports: AwaitedPorts, source: SocketSource): boolean {
  return isListening(ports, listSockets(source) ?? []);
}

interface RoutePortOptions extends SocketSource {
  readonly ports: readonly number[];
  /** The ports that the last check found open. They get no further test connections, which an application may log. */
  readonly previouslyOpen: readonly number[];
  /** The address to which the proxies connect. */
  readonly meshAddress: string;
  /** See `ContainerNetwork.isSelfManaged`. Such a container can accept connections without a visible socket. */
  readonly isSelfManaged: boolean;
}

/**
 * Returns the ports that would refuse a proxy's connection, or undefined if the container's process is gone. Connects to
 * a port only if the kernel's socket list is inconclusive.
 */
export async function findClosedPorts(
  options: RoutePortOptions,
): Promise<Pick<PortCheck, "closed" | "listeners"> | undefined> {
  const { ports, previouslyOpen, meshAddress, isSelfManaged } = options;
  const sockets = listSockets(options)?.filter(({ address }) => address !== engineDnsAddress);
  if (sockets === undefined) return undefined;
  const isOpen = async (port: number): Promise<boolean> => {
    const candidates = sockets.filter((socket) => socket.port === port && !isLoopback(socket));
    if (candidates.some(isIpv4Wildcard)) return true;
    if (candidates.length === 0 && !isSelfManaged) return false;
    // NAT decides which of the container's addresses receives the connections to its mesh address.
    return previouslyOpen.includes(port) || (await acceptsConnection(meshAddress, port));
  };
  const results = await Promise.all(ports.map(isOpen));
  // List the sockets on the route's ports first, because they are the most likely cause.
  const getRank = ({ port }: ListeningSocket): number => (ports.includes(port) ? 0 : port);
  const listeners = new Set(sockets.toSorted((left, right) => getRank(left) - getRank(right)).map(formatSocket));
  return {
    closed: ports.filter((_, index) => results[index] !== true),
    listeners: [...listeners].slice(0, maxReportedListeners),
  };
}

function acceptsConnection(host: string, port: number): Promise<boolean> {
  if (host === "") return Promise.resolve(false); // Node.js would connect to localhost.
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: connectTimeoutMs });
    const finish = (isAccepted: boolean) => (): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    socket.on("connect", finish(true)).on("error", finish(false)).on("timeout", finish(false));
  });
}

function listSockets({ openPorts, directory }: SocketSource): readonly ListeningSocket[] | undefined {
  const sockets = openPorts?.(`${directory}/ns/net`);
  if (sockets !== undefined) return sockets;
  const tables = readSocketTables(directory);
  return tables.length === 0 ? undefined : tables.flatMap((table) => parseListeningSockets(table));
}

/** Reads synchronously, because procfs is in memory and a new container has few sockets. */
function readSocketTables(directory: string): readonly string[] {
  return ["tcp", "tcp6"].flatMap((name) => {
    try {
      return [readFileSync(`${directory}/net/${name}`, "latin1")];
    } catch {
      return []; // The process has just exited, or the host has no IPv6.
    }
  });
}
