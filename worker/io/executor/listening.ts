import { readFileSync } from "node:fs";
import type { Clock } from "../../../base/clock.ts";
import { wait } from "../../../base/io/wait.ts";
import { type AwaitedPorts, isListening, parseListeningPorts } from "../../awaited-ports.ts";

/**
 * After this time, a task receives traffic even if it is not listening yet, because some tasks never open their port.
 */
export const listenTimeoutMs = 5_000;
const pollMs = { first: 10, most: 100 } as const;

/**
 * Returns the externally reachable TCP ports in a network namespace. If the result is undefined, the caller falls back
 * to reading /proc, which is much slower.
 */
export type OpenPortLister = (namespace: string) => readonly number[] | undefined;

export interface ListeningOptions {
  readonly openPorts: OpenPortLister | undefined;
  /** The procfs directory of the container's process, such as "/proc/42". */
  readonly directory: string;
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
  const { directory, ports, openPorts, isRunning, clock, signal } = options;
  const startedAt = clock.monotonic();
  while (isRunning()) {
    const elapsedMs = clock.monotonic() - startedAt;
    const open = openPorts?.(`${directory}/ns/net`) ?? readSocketTables(directory).flatMap(parseListeningPorts);
    if (elapsedMs >= listenTimeoutMs || isListening(ports, open)) return;
    // Poll less often as time passes. This saves CPU time when many containers are starting at once.
    await wait(Math.min(pollMs.first + elapsedMs / 4, pollMs.most), signal);
  }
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
