import { rm } from "node:fs/promises";
import { getErrorMessage } from "../../../base/error.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getDefault } from "../../../model/labels/table/read.ts";
import { matchesArchiveFilter } from "../../../model/logs/archive.ts";
import type { DaemonLogReply, DaemonLogRequest } from "../../../model/logs/daemon-log.ts";
import { daemonLogQuery, healthOutputQuery, logArchiveQuery } from "../../../model/parse/node-queries.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import type { SelfItem } from "../../../model/task/assignment.ts";
import type { TaskRecord } from "../../io/executor/task-record.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { label } from "../../naming.ts";
import { LogArchive, type RemovedTask } from "./archive.ts";

export interface LogsOptions {
  readonly nodeId: NodeId;
  readonly logArchiveDirectory: string;
  /** Without this function, the node does not support `skein node logs`. */
  readonly readDaemonLog?: ((request: DaemonLogRequest) => DaemonLogReply) | undefined;
}

/** Serves the logs of removed tasks, the output of failed health checks, and skeind's own log. */
export function createLogsFeature(host: FeatureHost, options: LogsOptions): WorkerFeature {
  const { engine, clock, log, signal } = host;
  const { nodeId, logArchiveDirectory: directory, readDaemonLog } = options;
  const getSelf = (): SelfItem | undefined => {
    const self = host.assignments().get("self");
    return self?.kind === "self" ? self : undefined;
  };
  const getBudget = (): number | undefined => {
    const self = getSelf();
    return self && (self.logArchiveBytes ?? getDefault("skein.log-archive-size"));
  };
  const getPreviewIds = (): readonly string[] | undefined => getSelf()?.previewIds;
  const archive = new LogArchive({ directory, nodeId, engine, clock, log, signal, getBudget, getPreviewIds });
  let pruning: Promise<void> = Promise.resolve();
  const prune = (): void => {
    pruning = pruning
      .then(() => (signal.aborted ? undefined : archive.prune()))
      .catch((error: unknown) => log("warn", "failed to delete old task logs", { reason: getErrorMessage(error) }));
  };
  return {
    topics: {
      ...logArchiveQuery.handle(async (filter) => {
        // The leader deletes a removed service's tasks at once, but their logs are archived only after they have stopped.
        const unarchived = [...host.listTasks()]
          .filter((record) => findLoggedContainer(record) !== undefined)
          .map((record) => ({ ...describeTask(record), from: "", to: new Date(clock.now()).toISOString() }))
          .filter((task) => matchesArchiveFilter(task, filter));
        const logs = [...unarchived, ...(await archive.list(filter))];
        return [...new Map(logs.map((task) => [task.taskId, task])).values()];
      }),
      ...healthOutputQuery.handle(async (taskId) => {
        const containerId = [...host.listTasks()].find(({ id }) => id === taskId)?.containerId;
        const container = containerId === undefined ? undefined : await engine.inspect(containerId);
        return { output: container?.failedHealthCheck ?? "" };
      }),
      ...(readDaemonLog && daemonLogQuery.handle(async (request) => readDaemonLog(request))),
    },
    update({ changes }) {
      if (changes.some(({ kind }) => kind === "self")) prune();
    },
    onSynced: prune,
    async beforeRemove(record) {
      const containerId = findLoggedContainer(record);
      if (containerId !== undefined) await archive.add(describeTask(record), containerId);
    },
    findLog: (task) => archive.open(task),
    stop: () => pruning,
    afterLeave: () => rm(directory, { recursive: true, force: true }),
  };
}

/** Returns the ID of the task's container, if the container has started and has a log. */
function findLoggedContainer({ context: { item, container } }: TaskRecord): string | undefined {
  return container?.state === "created" || item?.spec.LogDriver?.Name === "none" ? undefined : container?.id;
}

/**
 * The assignment is missing if the task was deleted while skeind had no saved state. The stack is then unknown, because
 * a service can set its container's stack label to any value.
 */
function describeTask({ id, context: { item, container } }: TaskRecord): RemovedTask {
  const labels = container?.labels ?? {};
  const serviceName = labels[label.serviceName] ?? "";
  const role = item?.isOneOff === true ? "run" : "release";
  return {
    taskId: id,
    name: `${serviceName}.${item?.isCommand === true ? role : (item?.slot ?? 0)}`,
    serviceId: asId(labels[label.serviceId] ?? ""),
    serviceName,
    stack: item?.serviceLabels[stackLabel] ?? "",
    ...(item?.previewId !== undefined && { previewId: item.previewId }),
  };
}
