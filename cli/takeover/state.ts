import { createHash } from "node:crypto";
import { CliError } from "../error.ts";
import type { Host } from "../machine/host.ts";
import { scripts, statePath } from "./scripts.ts";
import type { ServiceRecord } from "./specs.ts";

/**
 * The progress of a takeover, which is stored on one Swarm manager. Each command saves the new phase before it changes
 * any service, so the original specs survive an interruption.
 */
export interface TakeoverState {
  /**
   * The current phase. In the phase "swarm", Swarm runs the services. In the phase "skein", Skein runs them. In
   * "starting", the services are moving to Skein. In "returning", they are moving back to Swarm.
   */
  readonly phase: "swarm" | "starting" | "skein" | "returning" | "finishing" | "finished";
  /** The nodes, keyed by their Swarm node ID. */
  readonly nodes: Readonly<Record<string, { readonly ssh: string; readonly isActive: boolean }>>;
  readonly services: readonly ServiceRecord[];
  /** Maps Swarm's node, network, secret and config IDs to the corresponding IDs in Skein. */
  readonly ids: Readonly<Record<string, string>>;
  /** The hash of each Skein service spec when `takeover start` finished, keyed by service name. */
  readonly hashes?: Readonly<Record<string, string>>;
}

export async function readState(manager: Host): Promise<TakeoverState | undefined> {
  const text = await manager.run(scripts.readState, [], { isRepeatable: true });
  try {
    return text === "" ? undefined : (JSON.parse(text) as TakeoverState); // The cast is safe, because only `writeState` writes this file.
  } catch {
    // Omit the JSON parser's message, because it could quote a service's environment variables.
    throw new CliError(`${manager.name}: ${statePath} is not valid JSON. Restore the file from a backup`);
  }
}

export async function writeState(manager: Host, state: TakeoverState): Promise<void> {
  await manager.run(scripts.writeState, [hashJson(state)], { stdin: JSON.stringify(state), isRepeatable: true });
}

export function hashJson(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex");
}
