import type { LiveNode, LiveService, LiveTask } from "../../../../model/api/live.ts";
import type { Tone } from "../components/common.tsx";
import { pluralize } from "../components/format.ts";
import type { Cluster } from "./live.ts";

/** A service with its tasks, for tables. */
export interface ServiceRow {
  readonly service: LiveService;
  readonly tasks: readonly LiveTask[];
  readonly running: number;
  readonly desired: number;
}

type TaskGroups = ReadonlyMap<string, readonly LiveTask[]>;
const latestGroups: Record<"service" | "node", TaskGroups> = { service: new Map(), node: new Map() };

/** Groups tasks by service or node. Unchanged groups keep their object identity. */
export function groupTasksBy(cluster: Cluster, key: "service" | "node"): TaskGroups {
  const groups = Map.groupBy<string, LiveTask>(cluster.tables.task.values(), (task) => task[key] ?? "");
  const previousGroups = latestGroups[key];
  const stableGroups = new Map<string, readonly LiveTask[]>();
  for (const [id, tasks] of groups) {
    const before = previousGroups.get(id);
    const isSame = before?.length === tasks.length && tasks.every((task, at) => task === before[at]);
    stableGroups.set(id, isSame ? before : tasks);
  }
  latestGroups[key] = stableGroups;
  return stableGroups;
}

const noTasks: readonly LiveTask[] = [];
const rowCache = new WeakMap<LiveService, { readonly sourceTasks: readonly LiveTask[]; readonly row: ServiceRow }>();

export function getServiceRows(cluster: Cluster): readonly ServiceRow[] {
  const tasks = groupTasksBy(cluster, "service");
  const rows = [...cluster.tables.service.values()].map((service) => getServiceRow(service, tasks.get(service.id)));
  return rows.sort((left, right) => compare(left.service.name, right.service.name));
}

/** Returns the same object if the service and its tasks are unchanged, to avoid a re-render. */
export function getServiceRow(service: LiveService, sourceTasks = noTasks): ServiceRow {
  const cachedRow = rowCache.get(service);
  if (cachedRow?.sourceTasks === sourceTasks) return cachedRow.row;
  const tasks = [...sourceTasks].sort(
    (left, right) => left.slot - right.slot || compare(left.node ?? "", right.node ?? ""),
  );
  const running = tasks.filter(isRunning).length;
  const desiredCount = tasks.filter(({ desired }) => desired === "running" || desired === "ready").length;
  const row = { service, tasks, running, desired: service.isStopped ? 0 : (service.replicas ?? desiredCount) };
  rowCache.set(service, { sourceTasks, row });
  return row;
}

export function isRunning({ state, isAway }: LiveTask): boolean {
  return state === "running" && !isAway;
}

export function getSortedNodes(cluster: Cluster): readonly LiveNode[] {
  return [...cluster.tables.node.values()].sort(
    (left, right) => Number(right.isManager) - Number(left.isManager) || compare(left.name, right.name),
  );
}

/** Returns the cluster's name. The fallback is based on the first manager, because the leader changes more often. */
export function getClusterName(cluster: Cluster): string {
  return cluster.name || `${getSortedNodes(cluster)[0]?.name ?? "Unnamed"} cluster`;
}

export function getClusterHealth(cluster: Cluster): { readonly tone: Tone; readonly label: string } {
  const { problems, leaderless, disconnectedSince, hasHeartbeat } = cluster;
  if (disconnectedSince !== undefined) return { tone: "bad", label: "Offline" };
  if (leaderless !== undefined) return { tone: "bad", label: "No leader" };
  // The managers' status arrives after the rows, and much later if the cluster has no leader.
  if (problems.length === 0)
    return hasHeartbeat ? { tone: "good", label: "Healthy" } : { tone: "off", label: "Checking…" };
  const tone = problems.some(({ level }) => level === "error") ? "bad" : "busy";
  return { tone, label: pluralize(problems.length, "problem") };
}

/** Compares names in natural order. */
export const { compare } = new Intl.Collator("en", { numeric: true });

export function isJob({ mode }: LiveService): boolean {
  return mode.endsWith("job");
}

/** Returns the names of all stacks that have at least one object. */
export function getStackNames({ tables: { service, network, secret, config } }: Cluster): readonly string[] {
  const names = [service, network, secret, config].flatMap((table) => [...table.values()].map(({ stack }) => stack));
  return [...new Set(names)].filter((name) => name !== "").sort(compare);
}

/** Returns a string that changes whenever any of the tasks changes. */
export function getTasksVersion(tasks: readonly LiveTask[]): string {
  return tasks
    .map(({ id, state, desired, error, isAway, isReady, isPrimary }) => [
      id,
      state,
      desired,
      error,
      isAway,
      isReady,
      isPrimary,
    ])
    .join();
}
