import { createHash } from "node:crypto";
import { CliError } from "../error.ts";
import type { Host } from "../machine/host.ts";
import { scripts, statePath } from "./scripts.ts";
import type { ServiceRecord } from "./specs.ts";

/**
 * The progress of a takeover, which is stored on one Swarm manager. A command stores the new phase before it changes
 * a service, so the original specs survive any interruption.
 */
export interface State {
  /** In "swarm" and "skein", that orchestrator runs the services. "starting" and "returning" are the switches. */
  readonly phase: "swarm" | "starting" | "skein" | "returning" | "finishing" | "finished";
  /** By Swarm's node ID. */
  readonly nodes: Readonly<Record<string, { readonly ssh: string; readonly isActive: boolean }>>;
  readonly services: readonly ServiceRecord[];
  /** Skein's IDs of nodes, networks, secrets and configs, by Swarm's IDs. */
  readonly ids: Readonly<Record<string, string>>;
  /** A hash of each spec in Skein at the end of `start`, by service name. */
  readonly hashes?: Readonly<Record<string, string>>;
}

export async function readState(manager: Host): Promise<State | undefined> {
  const text = await manager.run(scripts.readState, [], { isRepeatable: true });
  try {
    return text === "" ? undefined : (JSON.parse(text) as State); // Only `writeState` writes the file.
  } catch {
    // The parser's message could quote a service's environment variables.
    throw new CliError(`${manager.name}: ${statePath} is not valid JSON. Restore the file from a backup`);
  }
}

export async function writeState(manager: Host, state: State): Promise<void> {
  await manager.run(scripts.writeState, [hashJson(state)], { stdin: JSON.stringify(state), isRepeatable: true });
}

export function hashJson(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex");
}
