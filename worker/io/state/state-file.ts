import type { Instant } from "../../../base/clock.ts";
import type { Generation } from "../../../model/cluster/generation.ts";
import { isProxyItem } from "../../../model/http/proxy-items.ts";
import { withoutEncryptionSecret } from "../../../model/network/encryption.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { AssignmentItem, Assignments, TaskReport } from "../../../model/task/assignment.ts";

/** The format of worker.json. */
export interface StateFile {
  readonly version: 1;
  /**
   * The ID of the node that wrote the file. If a node leaves and rejoins the swarm, it gets a new ID and ignores the
   * old file.
   */
  readonly nodeId: NodeId;
  readonly assignments: readonly AssignmentItem[];
  readonly reports: readonly TaskReport[];
  readonly managers: readonly string[];
  readonly listedManagers?: readonly string[] | undefined;
  readonly generation?: Generation | undefined;
  /** See `SavedState.engineRun`. */
  readonly engineRun?: string | undefined;
  /** Routes and proxy settings. */
  readonly proxyItems?: readonly AssignmentItem[];
  readonly images?: readonly (readonly [string, Instant])[];
  /** Set if the assignments, reports and images are in the journal instead of this file, as this version writes them. */
  readonly hasJournal?: true;
}

/**
 * Parses the state file. Returns undefined if the file is corrupt. The worker then proceeds as if the file were
 * missing, and recovers its state from the engine and the leader.
 */
export function parseStateFile(text: string): StateFile | undefined {
  try {
    return JSON.parse(text) as StateFile; // The cast is safe because `StateStore` writes the file atomically.
  } catch {
    return undefined;
  }
}

function toStoredItem(item: AssignmentItem): readonly AssignmentItem[] {
  // Do not save image store assignments. The leader resends them in every session.
  if (item.kind === "image" || item.kind === "blob") return [];
  if (item.kind === "secret" || item.kind === "proxyFile") return [];
  return [item.kind === "self" ? withoutEncryptionSecret(item) : item];
}

/** Selects the assignments that may be written to disk, and divides them among the file's fields. */
export function toStoredItems(assignments: Assignments): Pick<StateFile, "assignments" | "proxyItems"> {
  const items = [...assignments.values()].flatMap(toStoredItem);
  const proxyItems = items.filter(isProxyItem);
  return { assignments: items.filter((item) => !isProxyItem(item)), ...(proxyItems.length > 0 && { proxyItems }) };
}
