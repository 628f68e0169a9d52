import { ApiError } from "../../client/api/api.ts";
import type { Node, Service, Task } from "../../model/api/responses.ts";
import { minAvailableLabel } from "../../model/labels/min-available.ts";
import { getNodeName } from "./cluster.ts";
import type { MaintenanceContext } from "./members.ts";
import type { NodeApi } from "./node-api.ts";
import { waitUntil } from "./session.ts";

const activeStates: readonly string[] = ["assigned", "accepted", "preparing", "ready", "starting", "running"];

/**
 * Describes the services whose tasks cannot be moved to any other node. Global services are ignored, because their
 * tasks never move.
 */
export async function describeImmovableServices(cluster: NodeApi, node: Node): Promise<readonly string[]> {
  const { Services } = await cluster.get(`/skein/v1/nodes/${node.ID}/outage?drain=true`);
  const globalServiceIds = (await listServices(cluster))
    .filter(({ Spec }) => Spec.Mode?.Global !== undefined)
    .map(({ ID }) => ID);
  return Services.filter(
    ({ ServiceID, Tasks, Moves }) =>
      !globalServiceIds.includes(ServiceID) && Tasks > Moves.reduce((sum, move) => sum + move.Tasks, 0),
  ).map(({ ServiceName, Reasons }) => {
    // Drop the hint after the semicolon. That hint is meant for failed nodes, and may suggest abandoning the node's
    // data. A semicolon in parentheses separates causes.
    const causes = Reasons.map((reason) => reason.split(/;(?![^(]*\))/)[0]);
    const problem = `the tasks of service ${ServiceName} cannot move to another node`;
    return causes.length === 0 ? problem : `${problem} (${causes.join("; ")})`;
  });
}

/**
 * Returns, by service ID, how many of the node's tasks have nowhere to go. A drain leaves some such tasks running, for
 * example with start-first. Services with `skein.min-available` or a majority to keep are left out, because they must block
 * the drain.
 */
export async function countImmovableTasks(cluster: NodeApi, node: Node): Promise<RunningTaskCounts> {
  const { Services } = await cluster.get(`/skein/v1/nodes/${node.ID}/outage?drain=true`);
  const protectedIds = (await listServices(cluster))
    .filter(({ Spec }) => Number.parseInt(Spec.Labels?.[minAvailableLabel] ?? "0", 10) > 0)
    .map(({ ID }) => ID);
  return new Map(
    Services.filter(
      ({ ServiceID, KeepsMemberMajority }) => KeepsMemberMajority !== true && !protectedIds.includes(ServiceID),
    ).map(({ ServiceID, Tasks, Moves }) => [ServiceID, Moves.reduce((left, move) => left - move.Tasks, Tasks)]),
  );
}

/** Does not wait for the `immovable` tasks, unless they have been asked to stop. */
export async function waitUntilDrained(
  { session, timeoutMs }: MaintenanceContext,
  cluster: NodeApi,
  node: Node,
  immovable: RunningTaskCounts = new Map(),
): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ node: { [node.ID]: true } }));
  const describeTasks = async (): Promise<string | undefined> => {
    const tasks = await cluster.get<readonly Task[]>(`/tasks?filters=${filters}`);
    const active = tasks.filter(({ Status }) => activeStates.includes(Status.State));
    const ids = [...Map.groupBy(active, ({ ServiceID }) => ServiceID)].flatMap(([id, own]) =>
      own.length <= (immovable.get(id) ?? 0) && own.every(({ DesiredState }) => DesiredState === "running") ? [] : [id],
    );
    if (ids.length === 0) return undefined;
    const names = (await listServices(cluster)).filter(({ ID }) => ids.includes(ID)).map(({ Spec }) => Spec.Name);
    return `it still runs tasks of ${names.join(", ") || "a removed service"}. For the cause, run \`skein service explain\``;
  };
  await waitUntil(
    session,
    `${getNodeName(node)} to drain`,
    timeoutMs,
    // Check the tasks again, because a move that has just failed restarts its task on the node.
    async () => (await describeTasks()) ?? (await describeMoves(cluster, node)) ?? (await describeTasks()),
  );
}

/** A move still needs its source after the task has stopped: for the last copy pass, and in case the data must return. */
async function describeMoves(cluster: NodeApi, node: Node): Promise<string | undefined> {
  for (const { ID, Spec } of await listServices(cluster)) {
    // The spec does not show the anonymous volumes of the image.
    if (Spec.Mode?.Replicated === undefined) continue;
    const move = await cluster.get(`/skein/v1/services/${ID}/move`).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 404) return undefined;
      throw error;
    });
    if (move?.From === getNodeName(node) && move.EndedAt === undefined)
      return `the volumes of ${Spec.Name} are still being moved to ${move.To}`;
  }
  return undefined;
}

/** The number of running tasks by service ID. */
export type RunningTaskCounts = ReadonlyMap<string, number>;

/** Leaves out jobs, and the tasks that fail their `ready` check. */
export async function countRunningTasks(cluster: NodeApi): Promise<RunningTaskCounts> {
  const services = (await listServices(cluster)).filter(({ JobStatus }) => JobStatus === undefined);
  const unready = Map.groupBy(
    (await listRunningTasks(cluster)).filter(({ Status }) => Status.Checks?.Ready?.Passing === false),
    ({ ServiceID }) => ServiceID,
  );
  return new Map(
    services.map(({ ID, ServiceStatus }) => [
      ID,
      Math.max(0, (ServiceStatus?.RunningTasks ?? 0) - (unready.get(ID)?.length ?? 0)),
    ]),
  );
}

/** Returns the IDs of the nodes that run the primary of a service. */
export async function listPrimaryNodes(cluster: NodeApi): Promise<ReadonlySet<string>> {
  const tasks = await listRunningTasks(cluster);
  return new Set(tasks.flatMap(({ NodeID, Status }) => (Status.Checks?.Primary?.Passing === true && NodeID) || []));
}

function listRunningTasks(cluster: NodeApi): Promise<readonly Task[]> {
  const filters = encodeURIComponent(JSON.stringify({ "desired-state": { running: true } }));
  return cluster.get<readonly Task[]>(`/tasks?filters=${filters}`);
}

/**
 * Waits until each service has as many running tasks as it had before the drain. Otherwise, draining the next node
 * could stop a service's last running task.
 */
export async function waitForServices(
  { session, timeoutMs }: MaintenanceContext,
  cluster: NodeApi,
  before: RunningTaskCounts | "all",
): Promise<void> {
  await waitUntil(session, "the services to recover", timeoutMs, async () => {
    const counts = await countRunningTasks(cluster);
    const completed = before === "all" ? await countCompletedReplicas(cluster) : undefined;
    const degradedServices = (await listServices(cluster)).flatMap(({ ID, Spec, ServiceStatus, JobStatus }) => {
      if (JobStatus !== undefined) return [];
      const { RunningTasks = 0, DesiredTasks = 0 } = ServiceStatus ?? {};
      const ready = counts.get(ID) ?? 0;
      const expected = before === "all" ? DesiredTasks - (completed?.get(ID) ?? 0) : (before.get(ID) ?? 0);
      return ready < Math.min(DesiredTasks, expected)
        ? `${Spec.Name} runs ${RunningTasks} of ${DesiredTasks} tasks${ready < RunningTasks ? ` (${ready} ready)` : ""}`
        : [];
    });
    return degradedServices.length === 0 ? undefined : degradedServices.join(", ");
  });
}

/** Counts the replicas that have exited with code 0 and are not restarted, such as a migration with `restart: "no"`. */
async function countCompletedReplicas(cluster: NodeApi): Promise<ReadonlyMap<string, number>> {
  const tasks = await cluster.get<readonly Task[]>("/tasks");
  const replicas = Map.groupBy(tasks, ({ ServiceID, Slot, NodeID }) => `${ServiceID} ${Slot || NodeID}`);
  const completed = [...replicas.values()]
    .map((own) => own.reduce((last, task) => (Date.parse(task.CreatedAt) < Date.parse(last.CreatedAt) ? last : task)))
    .filter(({ Status }) => Status.State === "complete");
  return new Map([...Map.groupBy(completed, ({ ServiceID }) => ServiceID)].map(([id, own]) => [id, own.length]));
}

function listServices(cluster: NodeApi): Promise<readonly Service[]> {
  return cluster.get<readonly Service[]>("/services?status=true");
}
