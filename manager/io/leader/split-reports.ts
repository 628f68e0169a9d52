import type { Observation } from "../../../model/cluster/observation.ts";
import type { View } from "../../../model/cluster/view.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import { countTextBytes, EntrySize } from "../../store/entry-size.ts";

/**
 * Splits a node's task reports into batches, so that each batch fits into a Raft entry. A report is small, but applying
 * it rewrites the whole stored task. Without splitting, the leader could reject the reports as too large, and the node
 * would resend them in every session.
 */
export function splitReports(view: View, observation: Observation): readonly Observation[] {
  if (observation.kind !== "reports" || observation.reports.length <= 1) return [observation];
  const groups: TaskReport[][] = [];
  let size = new EntrySize();
  for (const report of observation.reports) {
    if (groups.length === 0 || size.bytes >= limits.entryBytesMax) {
      groups.push([]);
      size = new EntrySize();
    }
    groups.at(-1)?.push(report);
    const task = view.task(report.taskId);
    if (task !== undefined) size.addTask(task);
    const { message, error, containerId, hostname, containerName } = report;
    for (const text of [message, error, containerId, hostname, containerName]) size.addBytes(countTextBytes(text));
  }
  return groups.map((reports) => ({ ...observation, reports }));
}
