import type { ReactNode } from "react";
import type { Task } from "../../../../../../model/api/responses.ts";
import type { ServiceSpec } from "../../../../../../model/service/spec.ts";
import { isJob, type ServiceRow } from "../../../data/derive.ts";
import { usePolling } from "../../../data/use-polling.ts";
import { RelativeTime, TaskSquares } from "../../common.tsx";
import { formatBytes, formatPercent, pluralize } from "../../format.ts";
import { ServiceState } from "../service-table.tsx";
import { formatCores } from "./describe.ts";

const pollIntervalMs = 5_000;
/** The bar is drawn in the warning color when usage reaches this fraction of the limit. */
const warningThreshold = 0.9;

interface StatisticsProps {
  readonly row: ServiceRow;
  readonly spec: ServiceSpec;
  readonly tasks: readonly Task[];
}

/** Shows a service's health, replicas, and current CPU and memory usage. */
export function Statistics({ row, spec, tasks }: StatisticsProps): ReactNode {
  const { service, running, desired } = row;
  const path = `/skein/v1/usage/tasks?services=${service.id}` as const;
  const { data = [], error } = usePolling(path, String(running), pollIntervalMs);
  // Discard the previous response after a failed request, so that stale usage is not shown.
  const usage = error === "" ? data : [];
  const { NanoCPUs = 0, MemoryBytes = 0 } = spec.TaskTemplate.Resources?.Limits ?? {};
  const missing = error || (running === 0 ? "No running tasks" : "No measurements yet");
  // Canary tasks and release tasks are not replicas.
  const extraTasks = tasks.filter(({ Role, Status }) => Role !== undefined && Status.State === "running").length;
  return (
    <dl className="statistics">
      <Statistic title="Health" note={describeFailures(tasks)}>
        <ServiceState row={row} />
      </Statistic>
      <Statistic title={isJob(service) ? "Running tasks" : "Replicas"} note={<TaskSquares tasks={row.tasks} />}>
        {isJob(service) ? running : Math.max(0, running - extraTasks)}
        {!isJob(service) && <small> of {desired} running</small>}
      </Statistic>
      <UsageStatistic
        title="CPU"
        amounts={usage.map(({ cpu }) => cpu)}
        limit={NanoCPUs / 1e9}
        format={formatCores}
        missing={missing}
      />
      <UsageStatistic
        title="Memory"
        amounts={usage.map(({ memory }) => memory)}
        limit={MemoryBytes}
        format={formatBytes}
        missing={missing}
      />
    </dl>
  );
}

function describeFailures(tasks: readonly Task[]): ReactNode {
  const failedTasks = tasks.filter(({ Status: { State } }) => State === "failed" || State === "rejected");
  if (failedTasks.length === 0) return "No recent task failures";
  const lastFailedAt = Math.max(...failedTasks.map(({ Status }) => Date.parse(Status.Timestamp)));
  return (
    <>
      {pluralize(failedTasks.length, "failed task")}, most recently <RelativeTime at={lastFailedAt} /> ago
    </>
  );
}

function Statistic({
  title,
  note,
  children,
}: {
  readonly title: string;
  readonly note: ReactNode;
  readonly children: ReactNode;
}): ReactNode {
  return (
    <div>
      <dt>{title}</dt>
      <dd className="statistic-value">{children}</dd>
      <dd className="soft">{note}</dd>
    </div>
  );
}

interface UsageStatisticProps {
  readonly title: string;
  /** The usage of each running task. */
  readonly amounts: readonly number[];
  /** The limit of one task, or 0. */
  readonly limit: number;
  readonly format: (amount: number) => string;
  /** The text to show if no usage data is available. */
  readonly missing: string;
}

function UsageStatistic({ title, amounts, limit, format, missing }: UsageStatisticProps): ReactNode {
  const total = amounts.reduce((sum, amount) => sum + amount, 0);
  if (amounts.length === 0 || limit === 0) {
    return (
      <Statistic title={title} note={amounts.length === 0 ? missing : "No limit"}>
        {amounts.length === 0 ? "–" : format(total)}
      </Statistic>
    );
  }
  // Show the busiest task rather than the total, because the limit applies per task, and one task may be close to it.
  const peakShare = Math.max(...amounts) / limit;
  const note = (
    <>
      <span className={peakShare >= warningThreshold ? "limit-bar high" : "limit-bar"} aria-hidden="true">
        <i style={{ width: `${Math.min(100, peakShare * 100)}%` }} />
      </span>
      {amounts.length > 1 && "Busiest task: "}
      {formatPercent(peakShare)} of the limit
    </>
  );
  return (
    <Statistic title={title} note={note}>
      {format(total)}
      <small> of {format(limit * amounts.length)}</small>
    </Statistic>
  );
}
