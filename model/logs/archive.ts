import type { ServiceId, TaskId } from "../shared/id.ts";

export const logArchiveSizeLabel = "skein.log-archive-size";

export const logArchiveLimits = {
  /** The uncompressed size of one task's archive. */
  taskBytesMax: 10 * 2 ** 20,
  taskLinesMax: 50_000,
  filesMax: 5_000,
  retentionMs: 7 * 24 * 3_600_000,
} as const;

/** Describes the log of a removed task, which the task's node has kept. */
export interface ArchivedLog {
  readonly taskId: TaskId;
  /** The task's name without its ID, such as "shop_web.1". */
  readonly name: string;
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  /** Decides who may read the log. Empty if the service was in no stack, or if its stack is unknown. */
  readonly stack: string;
  /** Set if the stack was a preview. The log ends with that preview. */
  readonly previewId?: string;
  /** The timestamps of the first and the last line, in RFC 3339. While the container exists, "" and the current time. */
  readonly from: string;
  readonly to: string;
  /** Set if the log reached the size limit of an archive, so that the lines before `from` were not saved. */
  readonly isTruncated?: boolean;
}

export interface ArchiveFilter {
  readonly kind: "stack" | "service" | "task";
  /** A stack's name, a service's name or ID, or a prefix of a task's ID. */
  readonly key: string;
}

export function matchesArchiveFilter(log: ArchivedLog, { kind, key }: ArchiveFilter): boolean {
  if (kind === "stack") return log.stack === key;
  return kind === "task" ? log.taskId.startsWith(key) : log.serviceName === key || log.serviceId === key;
}
