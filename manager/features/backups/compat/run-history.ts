// Compatibility: stored data up to 0.1.

import type { StorageByNode } from "../../../../model/backup/directory.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { listGoodRuns } from "../control/runs.ts";

/* Older versions recorded the content of a backup target only in the run history. */

export function listRepositoriesFromRuns(view: View, target: string): readonly string[] {
  return listGoodRuns(view, target).map(({ repository }) => repository);
}

export function getStorageFromRuns(view: View, target: string): StorageByNode {
  const runsByNode = Map.groupBy(listGoodRuns(view, target), ({ nodeId }) => nodeId ?? "");
  return Object.fromEntries(
    [...runsByNode].map(([id, runs]) => [id, { repositories: [...new Set(runs.map(({ repository }) => repository))] }]),
  );
}
