import type { View } from "../cluster/view.ts";
import type { Volume } from "../cluster/volume.ts";
import { getReservation } from "../volume/copy-state.ts";
import { fromVolumeName } from "../volume/path-name.ts";

/** A move, a restore or an import receives its data in a staging volume. A move's volume lacks the `original` name. */
export function parseStagingName(
  name: string,
): { readonly operationId: string; readonly original?: string } | undefined {
  const [, original, runId] = /^(.+)\.(?:restore|import)-([0-9a-z]+)$/.exec(name) ?? [];
  const operationId = runId ?? /^skein-move-([0-9a-z]+)-[0-9a-f]{12}$/.exec(name)?.[1];
  return operationId === undefined
    ? undefined
    : { operationId, ...(original !== undefined && { original: fromVolumeName(original) }) };
}

/**
 * Whether no operation will clean up this staging volume, for example after a state restore or a rejoin. Only
 * a user may remove it, because it can hold the last copy of the data.
 */
export function isLeftover(view: View, { name, nodeId }: Pick<Volume, "name" | "nodeId">): boolean {
  const id = parseStagingName(name)?.operationId;
  if (id === undefined) return false;
  return !(
    [...view.backupRuns()].some((run) => run.id === id && run.nodeId === nodeId) ||
    [...view.supersededVolumes()].some((copy) => copy.nodeId === nodeId && getReservation(copy)?.by === id) ||
    // The node's report can be older than the end of the move.
    [...view.services()].some(({ move }) => move?.id === id && move.state === "completed")
  );
}
