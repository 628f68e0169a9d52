import { ignoreNotFound } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import type { Service, Task } from "../../model/api/responses.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { isVersionConflict, listNodes, updateNode } from "../machine/cluster.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { getCliMessage, waitUntil } from "../machine/session.ts";
import { getSlot, isLikelyStoppedServer, listFinishedTasks, mayBeStoppedServer } from "./history.ts";
import { describeFailure, describeLostNodes, describeStalledManagers } from "./nodes.ts";
import { dropFinishedSlot } from "./scaling.ts";
import { getOrchestrator, getServiceName, listContainers, type Snapshot } from "./snapshot.ts";
import {
  getPublishedPorts,
  isActive,
  isJob,
  type ServiceRecord,
  toStoppedSkeinSpec,
  toStoppedSwarmSpec,
} from "./specs.ts";
import type { Takeover } from "./takeover.ts";

/* The steps that stop the services in one orchestrator, so that the other orchestrator can start them. */

export type Orchestrator = "Swarm" | "Skein";

export function getApi({ swarm, skein }: Takeover, orchestrator: Orchestrator): NodeApi {
  return orchestrator === "Swarm" ? swarm : skein;
}

/**
 * Stops Swarm's services. Pauses the nodes first, so that Swarm starts no new tasks. Otherwise, Swarm could replace a
 * failed task on a node that lacks the task's data. It could also start tasks if a client still deploys to Swarm.
 */
export async function stopSwarm(takeover: Takeover): Promise<void> {
  await setAvailability(takeover, "Swarm", "pause");
  await saveFinishedTasks(takeover, "Swarm");
  const names = new Set(listSwitchedServices(takeover).map(({ spec }) => spec.Name));
  const isStopped = (spec: ServiceSpec): boolean =>
    spec.Labels?.[switchLabel] === "stopped" && !spec.Mode.Replicated?.Replicas;
  await updateServices(takeover.swarm, (spec) =>
    names.has(spec.Name) && !isStopped(spec) ? toStoppedSwarmSpec(spec) : undefined,
  );
}

/**
 * Stops all Skein services, not only the imported services, because a service that was created in Skein can mount the
 * same volumes.
 */
export async function stopSkein(takeover: Takeover): Promise<void> {
  const { skein, state } = takeover;
  await setAvailability(takeover, "Skein", "pause");
  await saveFinishedTasks(takeover, "Skein");
  const swarmPorts = getPublishedPorts(state.services);
  const isStopped = ({ Labels }: ServiceSpec): boolean =>
    Labels[switchLabel] === "stopped" && Labels["skein.stopped"] === "true";
  await updateServices(skein, (spec) => (isStopped(spec) ? undefined : toStoppedSkeinSpec(spec, swarmPorts)));
}

/** Saves which one-off tasks must not run again. This is the last chance, because stopping a service removes its tasks. */
async function saveFinishedTasks(takeover: Takeover, source: Orchestrator): Promise<void> {
  const api = getApi(takeover, source);
  const [services, tasks] = await Promise.all([
    api.get<readonly Service[]>("/services"),
    api.get<readonly Task[]>("/tasks"),
  ]);
  const { state } = takeover;
  // These tasks were running when the takeover began, so they must run again unless they have done their work.
  const records = dropFinishedTasks(takeover, state.services, { services, tasks }, (spec, task) => {
    const phase = spec.Labels?.[switchLabel];
    if (task.Status.State !== "complete" || phase === "stopped") return false;
    if (!mayBeStoppedServer(spec)) return true;
    // Unlike "none", the condition "on-failure" allows a task to run more than once.
    const isRepeatable = source === "Skein" && spec.TaskTemplate.RestartPolicy?.Condition === "on-failure";
    return phase === undefined && !isRepeatable && !isLikelyStoppedServer(spec, task);
  });
  if (records.some((record, index) => record !== state.services[index])) await takeover.save({ services: records });
}

/** Removes the slots of the finished tasks that `isOneOff` selects. The services and tasks can be from either cluster. */
export function dropFinishedTasks(
  { state, members }: Takeover,
  records: readonly ServiceRecord[],
  { services, tasks }: Pick<Snapshot, "services" | "tasks">,
  isOneOff: (spec: ServiceSpec, task: Task) => boolean,
): readonly ServiceRecord[] {
  return records.map((record) => {
    const service = services.find(({ Spec }) => Spec.Name === record.spec.Name);
    if (service === undefined || isJob(record.spec)) return record;
    const own = tasks.filter(({ ServiceID }) => ServiceID === service.ID);
    return listFinishedTasks(service.Spec, own)
      .filter((task) => isOneOff(service.Spec, task))
      .map((task) => {
        const nodeId = members.find(({ id }) => state.ids[id] === task.NodeID)?.id ?? task.NodeID ?? "";
        return { id: task.ID, slot: `${getSlot(task)}`, nodeId };
      })
      .reduce(dropFinishedSlot, record);
  });
}

/** Whether Skein's nodes are active. This is true from `startServices` until `stopSkein` has paused all nodes. */
export async function isSkeinActive({ skein, state: { nodes, ids } }: Takeover): Promise<boolean> {
  const switchedNodeIds = Object.entries(nodes).flatMap(([swarmId, { isActive }]) => (isActive ? [ids[swarmId]] : []));
  return (await listNodes(skein)).some(
    ({ ID, Spec }) => switchedNodeIds.includes(ID) && Spec.Availability === "active",
  );
}

/** Whether Swarm's nodes are paused. This is true from the start of `stopSwarm` until the nodes are reactivated. */
export async function isSwarmPaused({ swarm, state }: Takeover): Promise<boolean> {
  return (await listNodes(swarm)).some(({ ID, Spec }) => state.nodes[ID]?.isActive && Spec.Availability === "pause");
}

/**
 * Sets the availability of the nodes that were originally active in Swarm. Only one of the two clusters runs the
 * services at a time, and the nodes of the other cluster stay paused. A node that has left the Swarm is never activated.
 */
export async function setAvailability(
  takeover: Takeover,
  orchestrator: Orchestrator,
  Availability: "active" | "pause",
): Promise<void> {
  const { nodes, ids } = takeover.state;
  const api = getApi(takeover, orchestrator);
  for (const [swarmId, { isActive }] of Object.entries(nodes)) {
    const id = orchestrator === "Swarm" ? swarmId : ids[swarmId];
    const isMember = takeover.members.some((member) => member.id === swarmId);
    if (isActive && id !== undefined && (isMember || Availability === "pause"))
      await ignoreNotFound(updateNode(api, id, (spec) => ({ ...spec, Availability })));
  }
}

/** Like `waitUntil`, but prints the advice for a lost node or manager during the wait, because the services may be down. */
export function waitWithAdvice(
  { session, swarm, timeoutMs }: Pick<Takeover, "session" | "swarm" | "timeoutMs">,
  goal: string,
  findObstacle: () => Promise<string | undefined>,
): Promise<void> {
  return waitUntil(session, goal, timeoutMs, () =>
    findObstacle().catch((error: unknown) => describeFailure(swarm, error, "; ")),
  );
}

/**
 * Waits until the stopped services can no longer write to a volume. In the source cluster, all tasks must have stopped.
 * In the target cluster, only the tasks of stopped services are checked. A node that is down blocks the wait until it
 * returns, or until the user confirms its loss by removing it from the Swarm.
 */
export async function waitUntilStopped(takeover: Takeover, source: Orchestrator, target: Orchestrator): Promise<void> {
  const services = await getApi(takeover, target).get<readonly Service[]>("/services");
  const stoppedServices = services.filter(({ Spec }) => Spec.Labels?.[switchLabel] === "stopped");
  await waitWithAdvice(takeover, "the containers to stop", async () => {
    // Check the tasks before the containers, because an active task can still start a container.
    const [swarmNodes, skeinNodes, sourceTasks, targetTasks] = await Promise.all([
      listNodes(takeover.swarm),
      listNodes(takeover.skein),
      getApi(takeover, source).get<readonly Task[]>("/tasks"),
      getApi(takeover, target).get<readonly Task[]>("/tasks"),
    ]);
    const [lostNode] = describeLostNodes(swarmNodes);
    if (lostNode !== undefined) return lostNode;
    const members = takeover.members.filter(({ id }) => swarmNodes.some(({ ID }) => ID === id));
    const nodeIds = new Set([
      ...members.flatMap(({ id }) => [id, takeover.state.ids[id]]),
      ...skeinNodes.filter(({ Status }) => Status.State !== "down").map(({ ID }) => ID),
    ]);
    const activeTask = [
      ...sourceTasks.filter(({ ServiceID }) => ServiceID),
      ...targetTasks.filter(({ ServiceID }) => stoppedServices.some(({ ID }) => ID === ServiceID)),
    ].find((task) => isActive(task) && nodeIds.has(task.NodeID));
    const container = await findContainer(
      { members },
      (orchestrator, name) => orchestrator === source || stoppedServices.some(({ Spec }) => Spec.Name === name),
    );
    const obstacle = container ?? (activeTask && `task ${activeTask.ID} is ${activeTask.Status.State}`);
    return obstacle && [...(await describeStalledManagers([takeover.manager])), obstacle].join("; ");
  });
}

/** Describes a running task container that matches the predicate. Throws if any engine does not respond. */
export async function findContainer(
  { members }: Pick<Takeover, "members">,
  matches: (orchestrator: Orchestrator, service: string) => boolean,
): Promise<string | undefined> {
  const found = await Promise.all(
    members.map(async ({ engine, hostname }) =>
      (await listContainers(engine)).flatMap((container) => {
        const [orchestrator, name = ""] = [getOrchestrator(container), getServiceName(container)];
        return orchestrator !== undefined && matches(orchestrator, name)
          ? `${orchestrator} still runs a container of ${name} on ${hostname}`
          : [];
      }),
    ),
  );
  return found.flat()[0];
}

/**
 * Lists the services that move between the orchestrators. Jobs are excluded, because starting or updating a job would
 * run it again.
 */
export function listSwitchedServices({ state }: Takeover): readonly ServiceRecord[] {
  return state.services.filter(({ spec }) => !isJob(spec));
}

const maxUpdateRounds = 5;

/**
 * Applies `change` repeatedly, until it returns undefined for every service. The repetition resolves version conflicts,
 * which occur because the managers also update services.
 */
export async function updateServices(
  api: NodeApi,
  change: (spec: ServiceSpec) => ServiceSpec | undefined,
): Promise<void> {
  for (let round = 0; round < maxUpdateRounds; round += 1) {
    let isDone = true;
    for (const service of await api.get<readonly Service[]>("/services")) {
      const spec = change(service.Spec);
      if (spec !== undefined && !(await writeSpec(api, service, spec))) isDone = false;
    }
    if (isDone) return;
  }
  throw new CliError("failed to update the services, because another client keeps changing them");
}

/** Returns false if the service has changed since it was read. */
export async function writeSpec(api: NodeApi, { ID, Version }: Service, spec: ServiceSpec): Promise<boolean> {
  try {
    await api.post(`/services/${ID}/update?version=${Version.Index}&registryAuthFrom=spec&accept=*`, spec);
    return true;
  } catch (error) {
    if (isVersionConflict(error)) return false;
    throw new CliError(`failed to update service ${spec.Name}: ${getCliMessage(error)}`);
  }
}
