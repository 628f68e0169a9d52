import { readFileSync } from "node:fs";
import type { Clock } from "../../base/clock.ts";
import { wait } from "../../base/io/wait.ts";
import { type AwaitedPorts, isListening, listeningPorts } from "../awaited-ports.ts";

/** After this time a task is sent requests whether or not it listens: it may never open the port. */
export const listenMs = 5_000;
const pauseMs = { first: 10, most: 100 } as const;

/** The TCP ports in a network namespace that others can connect to. If it returns undefined, /proc is read, which costs far more. */
export type OpenPorts = (namespace: string) => readonly number[] | undefined;

export interface ListeningOptions {
  readonly openPorts: OpenPorts | undefined;
  /** The folder of the container's process: "/proc/42". */
  readonly folder: string;
  readonly ports: AwaitedPorts;
  /** Whether the container still runs, as far as the engine has told. */
  runs(): boolean;
  readonly clock: Pick<Clock, "monotonic">;
  readonly signal: AbortSignal;
}

/**
 * Resolves when the container listens on the ports or has ended, or after `listenMs`. The kernel's list of sockets tells
 * it, so no connection is made, which the program might log or count. Rejects when the signal aborts.
 */
export async function untilListening(options: ListeningOptions): Promise<void> {
  const { folder, ports, openPorts, runs, clock, signal } = options;
  const started = clock.monotonic();
  while (runs()) {
    const passed = clock.monotonic() - started;
    const open = openPorts?.(`${folder}/ns/net`) ?? socketTables(folder).flatMap(listeningPorts);
    if (passed >= listenMs || isListening(ports, open)) return;
    // The pauses grow with the time that the program takes, because many containers may start at once.
    await wait(Math.min(pauseMs.first + passed / 4, pauseMs.most), signal);
  }
}

/** Read synchronously, because the kernel answers from memory and a new container has few sockets. */
function socketTables(folder: string): readonly string[] {
  return ["tcp", "tcp6"].flatMap((name) => {
    try {
      return [readFileSync(`${folder}/net/${name}`, "latin1")];
    } catch {
      return []; // The process has just ended, or the machine has no IPv6.
    }
  });
}
