import type { Service, Task } from "../../model/api/responses.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { CliError } from "../error.ts";
import { isVersionConflict, listNodes, updateNode } from "../machine/cluster.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { getCliMessage, waitFor } from "../machine/session.ts";
import { getOrchestrator, getServiceName, listContainers } from "./snapshot.ts";
import {
  applyScalingStep,
  getPublishedPorts,
  getScalingSteps,
  isActive,
  isJob,
  isRunning,
  type ScalingStep,
  type ServiceRecord,
  toStoppedSkeinSpec,
  toStoppedSwarmSpec,
  translateSpec,
  usesNodeLocalData,
} from "./specs.ts";
import type { Takeover } from "./takeover.ts";

/* The steps that move the running services from one orchestrator to the other. */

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
  const swarmPorts = getPublishedPorts(state.services);
  const isStopped = ({ Labels }: ServiceSpec): boolean =>
    Labels[switchLabel] === "stopped" && Labels["skein.stopped"] === "true";
  await updateServices(skein, (spec) => (isStopped(spec) ? undefined : toStoppedSkeinSpec(spec, swarmPorts)));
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
 * services at a time, and the nodes of the other cluster stay paused.
 */
async function setAvailability(
  takeover: Takeover,
  orchestrator: Orchestrator,
  Availability: "active" | "pause",
): Promise<void> {
  const { nodes, ids } = takeover.state;
  for (const [swarmId, { isActive }] of Object.entries(nodes)) {
    const id = orchestrator === "Swarm" ? swarmId : (ids[swarmId] ?? swarmId);
    if (isActive) await updateNode(getApi(takeover, orchestrator), id, (spec) => ({ ...spec, Availability }));
  }
}

/**
 * Waits until the stopped services can no longer write to a volume. In the source cluster, all tasks must have stopped.
 * In the target cluster, only the tasks of stopped services are checked.
 */
export async function waitUntilStopped(takeover: Takeover, source: Orchestrator, target: Orchestrator): Promise<void> {
  const services = await getApi(takeover, target).get<readonly Service[]>("/services");
  const stoppedServices = services.filter(({ Spec }) => Spec.Labels?.[switchLabel] === "stopped");
  await waitFor(takeover.session, "the containers to stop", takeover.timeoutMs, async () => {
    // Check the tasks before the containers, because an active task can still start a container.
    const [sourceTasks, targetTasks] = await Promise.all(
      [source, target].map((orchestrator) => getApi(takeover, orchestrator).get<readonly Task[]>("/tasks")),
    );
    const tasks = [
      ...(sourceTasks ?? []).filter(({ ServiceID }) => ServiceID),
      ...(targetTasks ?? []).filter(({ ServiceID }) => stoppedServices.some(({ ID }) => ID === ServiceID)),
    ];
    const activeTask = tasks.find(isActive);
    const container = await findContainer(
      takeover,
      (orchestrator, name) => orchestrator === source || stoppedServices.some(({ Spec }) => Spec.Name === name),
    );
    return container ?? (activeTask && `task ${activeTask.ID} is ${activeTask.Status.State}`);
  });
}

/** Describes a running task container that matches the predicate. Throws if any engine does not respond. */
export async function findContainer(
  { members }: Takeover,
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

/** Starts the services, restricted to the nodes that have their data, and waits until their tasks run. */
export async function startServices(takeover: Takeover, orchestrator: Orchestrator): Promise<void> {
  await setAvailability(takeover, orchestrator, "active");
  const api = getApi(takeover, orchestrator);
  const records = listSwitchedServices(takeover).map((record) => translateRecord(takeover, orchestrator, record));
  const allNodes = (await listNodes(api)).map(({ ID }) => ID);
  await waitFor(takeover.session, `the services to start in ${orchestrator}`, takeover.timeoutMs, async () => {
    const [services, tasks] = await Promise.all([
      api.get<readonly Service[]>("/services"),
      api.get<readonly Task[]>("/tasks"),
    ]);
    const obstacles: string[] = [];
    for (const record of records) {
      const service = services.find(({ Spec }) => Spec.Name === record.spec.Name);
      const own = tasks.filter(({ ServiceID }) => ServiceID === service?.ID);
      const stage = service && getNextScalingStep(record, service.Spec, own);
      if (service !== undefined && stage !== undefined) {
        const spec = applyScalingStep(record.spec, stage, allNodes);
        // Skip Skein's check for port conflicts. Skein's list of a host's listening ports may still include ports that
        // Swarm has just released.
        const Labels = { ...spec.Labels, ...(orchestrator === "Skein" && { "skein.take-ports": "true" }) };
        await writeSpec(api, service, { ...spec, Labels });
      }
      const obstacle = service === undefined ? "the service was removed" : describeProgress(record, own);
      if (obstacle !== undefined) obstacles.push(`${record.spec.Name}: ${obstacle}`);
    }
    return obstacles.length === 0 ? undefined : obstacles.join("; ");
  });
}

/**
 * Returns the next scaling step, or undefined if there is nothing to apply yet. A step is applied only after all tasks
 * from the previous step have been assigned to a node.
 */
export function getNextScalingStep(
  record: ServiceRecord,
  current: ServiceSpec,
  tasks: readonly Task[],
): ScalingStep | undefined {
  const scalingSteps = getScalingSteps(record);
  if (scalingSteps === undefined)
    throw new CliError(`failed to determine which nodes store the data of ${record.spec.Name}`);
  const switchState = current.Labels?.[switchLabel];
  if (switchState !== "starting") return switchState === "stopped" ? scalingSteps[0] : undefined;
  const replicas = current.Mode.Replicated?.Replicas ?? 0;
  const placedSlots = new Set(
    tasks.filter((task) => task.DesiredState === "running" && isActive(task)).map(({ Slot }) => Slot),
  );
  return placedSlots.size < replicas ? undefined : scalingSteps.find((stage) => stage.replicas > replicas);
}

function describeProgress({ spec, slots, running }: ServiceRecord, tasks: readonly Task[]): string | undefined {
  const started = tasks.filter(isRunning);
  if (started.length < running) {
    const error = tasks.toSorted((a, b) => a.CreatedAt.localeCompare(b.CreatedAt)).findLast(({ Status }) => Status.Err)
      ?.Status.Err;
    return `${started.length} of ${running} tasks are running${error === undefined ? "" : ` (${error})`}`;
  }
  const isMissing =
    usesNodeLocalData(spec) && Object.values(slots).some((id) => !started.some(({ NodeID }) => NodeID === id));
  return isMissing ? "one of the nodes that store the service's data has no running task" : undefined;
}

/** Restores the original service specs. Neither orchestrator restarts a task when a constraint is removed. */
export async function restoreSpecs(takeover: Takeover, orchestrator: Orchestrator): Promise<void> {
  const specs = new Map(
    listSwitchedServices(takeover).map((record) => [
      record.spec.Name,
      translateRecord(takeover, orchestrator, record).spec,
    ]),
  );
  await updateServices(getApi(takeover, orchestrator), ({ Name, Labels }) =>
    Labels?.[switchLabel] === "starting" ? specs.get(Name) : undefined,
  );
}

/**
 * Lists the services that move between the orchestrators. Jobs are excluded, because starting or updating a job would
 * run it again.
 */
export function listSwitchedServices({ state }: Takeover): readonly ServiceRecord[] {
  return state.services.filter(({ spec }) => !isJob(spec));
}

function translateRecord(
  { state: { ids } }: Takeover,
  orchestrator: Orchestrator,
  record: ServiceRecord,
): ServiceRecord {
  if (orchestrator === "Swarm") return record;
  const slots = Object.entries(record.slots).map(([slot, id]) => [slot, ids[id] ?? id]);
  return { ...record, spec: translateSpec(record.spec, ids), slots: Object.fromEntries(slots) };
}

const maxUpdateRounds = 5;

/**
 * Applies `change` repeatedly, until it returns undefined for every service. The repetition resolves version conflicts,
 * which occur because the managers also update services.
 */
async function updateServices(api: NodeApi, change: (spec: ServiceSpec) => ServiceSpec | undefined): Promise<void> {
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
async function writeSpec(api: NodeApi, { ID, Version }: Service, spec: ServiceSpec): Promise<boolean> {
  try {
    await api.post(`/services/${ID}/update?version=${Version.Index}&registryAuthFrom=spec`, spec);
    return true;
  } catch (error) {
    if (isVersionConflict(error)) return false;
    throw new CliError(`failed to update service ${spec.Name}: ${getCliMessage(error)}`);
  }
}
