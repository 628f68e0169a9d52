import type { ReactNode } from "react";
import type { RouteSummary } from "../../../../../model/api/route-responses.ts";
import { isJob, type ServiceRow } from "../../data/derive.ts";
import { live } from "../../data/live.ts";
import { findWorstProblem, useProblems } from "../../data/problems.ts";
import { Badge, type Tone } from "../common.tsx";
import { LinkedBadge, ProblemBadge } from "../problem/problems.tsx";
import { RouteUrl } from "../route/route-url.tsx";
import { getServiceState } from "../service/service-state.ts";
import { Timestamp } from "../volume/shared.tsx";

interface RowsProps {
  /** The services of one stack. */
  readonly rows: readonly ServiceRow[];
}

/** Shows the problems of a stack and its services, or else what the stack is doing. */
export function StackHealth({ rows }: RowsProps): ReactNode {
  const stack = rows[0]?.service.stack;
  const problems = useProblems(stack === undefined ? [] : { stack }) ?? [];
  const [worst] = problems;
  const revision = problems.find(({ about }) => about.kind === "stack");
  if (revision !== undefined && worst?.level !== "error")
    return <LinkedBadge problem={revision}>{revision.state}</LinkedBadge>;
  const [tone, label] = getActivity(rows);
  const badge = <Badge tone={tone}>{label}</Badge>;
  // An update in progress explains the stack's warnings.
  const isUpdating =
    worst?.level !== "error" && rows.some(({ service }) => service.update?.state.endsWith("completed") === false);
  return stack === undefined || isUpdating ? badge : <ProblemBadge about={{ stack }}>{badge}</ProblemBadge>;
}

function getActivity(rows: readonly ServiceRow[]): readonly [Tone, string] {
  if (rows.length === 0) return ["off", "no services"];
  const states = rows.flatMap((row) => (isJob(row.service) ? [] : [getServiceState(row, undefined)]));
  const activity = states.find(([tone]) => tone === "bad") ?? states.find(([tone]) => tone === "busy");
  if (activity !== undefined) return activity;
  const active = rows.filter(({ service }) => !service.isStopped && service.replicas !== 0);
  // `stack stop` skips finished jobs.
  const isStopped = active.length < rows.length && active.every((row) => isJob(row.service) && row.running === 0);
  if (isStopped) return ["off", "stopped"];
  const stoppedCount = rows.filter(({ service }) => service.isStopped).length;
  return stoppedCount > 0 ? ["off", `${stoppedCount} stopped`] : ["good", "healthy"];
}

/** Jobs and services that have completed are not counted, because their tasks are expected to exit. */
function countTasks(rows: readonly ServiceRow[]): Pick<ServiceRow, "running" | "desired"> {
  const cluster = live.snapshot();
  const services = rows.filter(
    (row) => !isJob(row.service) && (row.tasks.length > 0 || findWorstProblem(cluster, row.service.id) !== undefined),
  );
  const sum = (field: "running" | "desired"): number => services.reduce((total, row) => total + row[field], 0);
  return { running: sum("running"), desired: sum("desired") };
}

export function formatTaskCount(rows: readonly ServiceRow[]): string {
  const { running, desired } = countTasks(rows);
  return `${running}/${desired}`;
}

export function LastChange({ rows }: RowsProps): ReactNode {
  const at = rows.reduce((latest, { service }) => Math.max(latest, service.changedAt), 0);
  return rows.length > 0 && <Timestamp at={new Date(at).toISOString()} />;
}

/** Shows the stack's URLs, followed by its published ports. */
export function StackEndpoints({
  rows,
  routes,
  max,
}: RowsProps & { readonly routes: readonly RouteSummary[]; readonly max: number }): ReactNode {
  const ids = new Set(rows.map(({ service }) => service.id));
  const urls = [...new Set(routes.flatMap(({ ServiceID, URLs }) => (ids.has(ServiceID) ? URLs : [])))];
  const ports = [...new Set(rows.flatMap(({ service }) => service.ports))];
  const items = [
    ...urls.map((url) => <RouteUrl key={url} url={url} />),
    ...ports.map((port) => <span key={port}>{port}</span>),
  ];
  if (items.length === 0)
    return <span className="soft">{rows.some(({ service }) => service.hasRoutes) ? "Loading…" : "not published"}</span>;
  return (
    <span className="link-list">
      {items.slice(0, max)}
      {items.length > max && <span className="soft">and {items.length - max} more</span>}
    </span>
  );
}
