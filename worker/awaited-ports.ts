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
  const publishedPorts = task.ports.filter(({ Protocol }) => Protocol === "tcp").map(({ TargetPort }) => TargetPort);
  if (publishedPorts.length > 0) return { ports: publishedPorts, all: true };
  const isReachable = task.attachments.length > 0 && exposedPorts.length > 0;
  return isReachable ? { ports: exposedPorts, all: false } : undefined;
}

export function isListening({ ports, all }: AwaitedPorts, open: readonly number[]): boolean {
  return all ? ports.every((port) => open.includes(port)) : ports.some((port) => open.includes(port));
}

/** Parses /proc/PID/net/tcp or tcp6, and returns the listening ports that are not bound to loopback. */
export function parseListeningPorts(table: string): readonly number[] {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) [0-9A-F]+:0000 0A /gm);
  return [...rows]
    .filter(([, address = ""]) => !isLoopback(address))
    .map(([, , port = ""]) => Number.parseInt(port, 16));
}

/** The kernel prints each 32-bit word of an address in host byte order: 127.0.0.1 is 0100007F on x86 and ARM. */
function isLoopback(address: string): boolean {
  return /^(0{16}FFFF0000)?[0-9A-F]{6}7F$/.test(address) || address === "00000000000000000000000001000000";
}
