import { isDeepStrictEqual } from "node:util";
import { getTaskId, isRunning, type Objects, type Port, type Service, type Snapshot, type Task } from "./snapshot.ts";

/*
 * Decides whether a cluster has converged after a command, based on observations of the cluster. Each function returns
 * the work that is still in progress. An empty list means that the cluster has converged.
 */

const terminalStates = new Set(["complete", "failed", "shutdown", "rejected"]);

export function pendingChanges(objects: Objects): readonly string[] {
  const { services, tasks, containers, attachments } = objects;
  const runningTasks = tasks.filter(({ Status }) => Status.State === "running").map(({ ID }) => ID);
  const runningContainers = containers.filter(isRunning);
  return [
    ...services.flatMap((service) => listPendingServiceChanges(service, objects)),
    ...tasks
      .filter(({ ServiceID }) => !services.some(({ ID }) => ID === ServiceID))
      .map(({ ID }) => `task ${ID} of a removed service exists`),
    ...runningTasks
      .filter((id) => !runningContainers.some((container) => getTaskId(container) === id))
      .map((id) => `task ${id} has no running container`),
    ...containers.flatMap((container) => {
      const { Name, State, HostConfig } = container.inspect;
      const taskId = getTaskId(container);
      if (taskId !== undefined) {
        const isExpected = State.Running ? runningTasks.includes(taskId) : tasks.some(({ ID }) => ID === taskId);
        return isExpected ? [] : [`container ${Name} has no matching task`];
      }
      const isRemoving = State.Status === "removing" || (HostConfig.AutoRemove && State.Status === "exited");
      return isRemoving ? [`container ${Name} is being removed`] : [];
    }),
    ...attachments
      .map(({ Spec }) => Spec.NetworkAttachmentSpec?.ContainerID)
      .filter((id) => !runningContainers.some(({ inspect }) => inspect.Id === id))
      .map((id) => `stopped container ${id} is attached to a network`),
  ];
}

/**
 * Lists the running containers that have not logged "ready" yet. A test server logs "ready" once it is listening and
 * has installed its SIGTERM handler.
 */
export function listUnreadyContainers({ containers, logs }: Snapshot): readonly string[] {
  const lines = Object.values(logs).flat();
  return containers.filter(isRunning).flatMap((container) => {
    const { Id, Name, State } = container.inspect;
    const taskId = getTaskId(container);
    // The log of a standalone container also has the lines of its earlier runs. Use the timestamp at the start of each
    // line to select the current run.
    const current =
      taskId === undefined
        ? (logs[Id] ?? []).filter(({ text }) => Date.parse(text.split(" ")[0] ?? "") > Date.parse(State.FinishedAt))
        : lines.filter(({ text }) => text.includes(taskId));
    return current.some(({ text }) => text.includes(" ready")) ? [] : [`container ${Name} has not logged "ready"`];
  });
}

function listPendingServiceChanges(service: Service, { tasks, nodes }: Objects): readonly string[] {
  const { Name, Mode } = service.Spec;
  const own = tasks.filter(({ ServiceID }) => ServiceID === service.ID);
  const pending = own
    .filter((task) => !isStable(task, service, nodes))
    .map(({ ID, Status, DesiredState }) => `task ${ID} of ${Name} is ${Status.State}, desired ${DesiredState}`);
  const state = service.UpdateStatus?.State;
  if (state === "updating" || state === "rollback_started") pending.push(`${Name} is ${state}`);
  const current = own.filter((task) => isCurrent(task, service));
  const desired =
    Mode.Replicated?.Replicas ?? Mode.ReplicatedJob?.TotalCompletions ?? (Mode.ReplicatedJob ? 1 : nodes.length);
  const slots = new Set(current.map(({ Slot, NodeID }) => Slot ?? NodeID)).size;
  if (slots !== desired) pending.push(`${Name} has ${slots} of ${desired} tasks`);
  return pending;
}

/**
 * Whether the task is one of the service's desired tasks. This includes a task that has exited and will not be
 * restarted.
 */
function isCurrent({ JobIteration, DesiredState, Status }: Task, { JobStatus, Spec }: Service): boolean {
  if (JobStatus !== undefined) {
    return Status.State === "complete" && (JobIteration?.Index ?? 0) === (JobStatus.JobIteration.Index ?? 0);
  }
  const { Condition = "any", MaxAttempts = 0 } = Spec.TaskTemplate.RestartPolicy ?? {};
  const canGiveUp = Condition !== "any" || MaxAttempts > 0;
  return DesiredState === "running" || (canGiveUp && terminalStates.has(Status.State) && Status.State !== "shutdown");
}

function isStable(task: Task, service: Service, nodes: Objects["nodes"]): boolean {
  const { Status, DesiredState, Spec, NodeID } = task;
  if (terminalStates.has(Status.State)) return DesiredState === "shutdown" || DesiredState === "complete";
  if (DesiredState !== "running") return false;
  if (Status.State === "pending") return Status.Err?.startsWith("no suitable node") === true;
  const { TaskTemplate, EndpointSpec } = service.Spec;
  const role = nodes.find(({ id }) => id === NodeID)?.role;
  const portsOf = (ports: readonly Port[] = []) => new Set(ports.map(({ PublishedPort }) => PublishedPort));
  return (
    Status.State === "running" &&
    (["ContainerSpec", "Resources", "Networks", "ForceUpdate"] as const).every((field) =>
      isDeepStrictEqual(Spec[field], TaskTemplate[field]),
    ) &&
    (TaskTemplate.Placement?.Constraints ?? []).every((constraint) => constraint === `node.role==${role}`) &&
    isDeepStrictEqual(portsOf(Status.PortStatus?.Ports), portsOf(EndpointSpec?.Ports))
  );
}
