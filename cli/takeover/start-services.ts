import { CliError } from "../../client/error.ts";
import { formatDuration } from "../../client/text/duration.ts";
import type { Service, Task } from "../../model/api/responses.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { getNodeName, listNodes } from "../machine/cluster.ts";
import { getCliMessage } from "../machine/session.ts";
import { describeLostNodes, describeStalledManagers, formatRemoval } from "./nodes.ts";
import {
  countSlots,
  describeInstability,
  describeProgress,
  getNextScalingStep,
  getPriority,
  hasExhaustedSlot,
  hasExited,
  isBeingScheduled,
  isUnschedulable,
  listCompletedTasks,
  type StartingService,
} from "./progress.ts";
import {
  applyScalingStep,
  dropLostSlots,
  getAppliedStep,
  isScaledByUser,
  isTiedToData,
  removeScalingStep,
} from "./scaling.ts";
import { hasRestartLimit, isJob, isRunning, type ServiceRecord, translateSpec } from "./specs.ts";
import {
  getApi,
  listSwitchedServices,
  type Orchestrator,
  setAvailability,
  updateServices,
  waitWithAdvice,
  writeSpec,
} from "./switch.ts";
import type { Takeover } from "./takeover.ts";

/* The steps that start the services in the cluster that takes them over. */

/** How long a slot must stay empty before its service is restarted. The orchestrator fills a slot much sooner. */
const restartDelayMs = 3_000;

/** How long a service may delay the services with a lower priority. Swarm may never schedule a task that has no address. */
const priorityTimeoutMs = 20_000;

/** An application may try to reach its database for a long time before it exits for the first time. */
export const defaultMonitorMs = 60_000;

/** Starts the services on the nodes where they ran, and waits until their tasks run. */
export async function startServices(takeover: Takeover, orchestrator: Orchestrator): Promise<void> {
  const { session, monitorMs } = takeover;
  const monitorTime = formatDuration(monitorMs * 1e6);
  await setAvailability(takeover, orchestrator, "active");
  const startedAt = session.now();
  const exhaustedSince = new Map<string, number>();
  const runningSince = new Map<string, number>();
  const cli = orchestrator === "Skein" ? "skein" : "docker";
  let oldIds: ReadonlySet<string> | undefined;
  let isMonitoring = false;
  const findObstacle = async (): Promise<string | undefined> => {
    const readAt = session.now();
    const [{ services: found, nodeIds, lostNodes }, stalledManagers] = await Promise.all([
      readServices(takeover, orchestrator),
      describeStalledManagers(orchestrator === "Swarm" ? [takeover.manager] : []),
    ]);
    const exitedIds = oldIds ?? new Set(found.flatMap(({ tasks }) => tasks.filter(hasExited)).map(({ ID }) => ID));
    oldIds = exitedIds;
    const services = found.map((service) => ({ ...service, completed: listCompletedTasks(service, exitedIds) }));
    const isOrdered = session.now() - startedAt < priorityTimeoutMs;
    const failures = await applyNextSteps(takeover, orchestrator, services, { nodeIds, isOrdered });
    const obstacles = [...stalledManagers];
    for (const starting of services) {
      const { Name } = starting.record.spec;
      const obstacle =
        failures.get(Name) ??
        (await restartIfExhausted(takeover, orchestrator, starting, exhaustedSince).catch(getCliMessage)) ??
        describeProgress(starting, cli);
      if (obstacle !== undefined) obstacles.push(`${Name}: ${obstacle}`);
    }
    if (obstacles.length > 0 || failures.size > 0) {
      runningSince.clear();
      return [...lostNodes, ...obstacles].join("; ") || "tasks are being scheduled";
    }
    if (!isMonitoring) session.log(`The tasks have started. Monitoring them for ${monitorTime} (--monitor)`);
    isMonitoring = true;
    const runningTasks = services.flatMap(({ tasks }) => tasks.filter(isRunning));
    for (const { ID } of runningTasks) if (!runningSince.has(ID)) runningSince.set(ID, session.now());
    const unstable = services.flatMap(
      (starting) =>
        describeInstability(starting, monitorMs, ({ ID }) => readAt - (runningSince.get(ID) ?? readAt)) ?? [],
    );
    if (unstable.length > 0) return `checking that the tasks keep running: ${unstable.join(", ")}`;
    for (const { record } of services.filter(({ record, completed }) => record.running > 0 && completed.length > 0))
      session.log(
        `Warning: a task of service ${record.spec.Name} has exited with code 0. If that is unexpected, check \`${cli} service logs ${record.spec.Name}\``,
      );
    for (const {
      service: { Spec },
      tasks,
    } of services)
      if (hasRestartLimit(Spec) && tasks.some(isRunning))
        session.log(
          `Service ${Spec.Name} has a restart limit, and is no longer monitored. If it stays down after a later failure, run \`${cli} service update --force ${Spec.Name}\``,
        );
    return undefined;
  };
  try {
    await waitWithAdvice(
      { ...takeover, timeoutMs: takeover.timeoutMs + monitorMs },
      `the services to start in ${orchestrator}`,
      findObstacle,
    );
  } catch (error) {
    throw new CliError(
      `${getCliMessage(error)}\nRepair a service with \`${cli} service update\` on a manager; the takeover keeps your changes. ` +
        `To continue without a service, run \`${cli} service scale NAME=0\`, or remove the service.`,
    );
  }
}

/** Reads the services that still exist in the cluster. First drops the slots on nodes that have left the Swarm. */
async function readServices(takeover: Takeover, orchestrator: Orchestrator) {
  const api = getApi(takeover, orchestrator);
  const [swarmNodes, skeinNodes, services, tasks] = await Promise.all([
    listNodes(takeover.swarm),
    orchestrator === "Skein" ? listNodes(api) : undefined,
    api.get<readonly Service[]>("/services"),
    api.get<readonly Task[]>("/tasks"),
  ]);
  const { state } = takeover;
  const records = state.services.map((record) => dropLostSlots(record, (id) => swarmNodes.some(({ ID }) => ID === id)));
  if (records.some((record, index) => record !== state.services[index])) await takeover.save({ services: records });
  const nodes = skeinNodes ?? swarmNodes;
  const readyNodeIds = new Set(nodes.filter(({ Status }) => Status.State === "ready").map(({ ID }) => ID));
  const starting = listRecords(takeover, orchestrator).flatMap((record) => {
    const service = services.find(({ Spec }) => Spec.Name === record.spec.Name);
    if (service === undefined) return [];
    const own = tasks.filter(
      ({ ServiceID, NodeID, Status }) =>
        ServiceID === service.ID && (!NodeID || readyNodeIds.has(NodeID) || Status.State === "pending"),
    );
    return [{ record, service, tasks: own }];
  });
  return { services: starting, nodeIds: nodes.map(({ ID }) => ID), lostNodes: describeLostNodes(swarmNodes) };
}

/**
 * Applies the next scaling step of the services with the highest priority. Returns an entry for each service that has a
 * step to apply. The value is the error if the update has failed, which must not delay the other services.
 */
async function applyNextSteps(
  takeover: Takeover,
  orchestrator: Orchestrator,
  services: readonly StartingService[],
  { nodeIds, isOrdered }: { readonly nodeIds: readonly string[]; readonly isOrdered: boolean },
): Promise<ReadonlyMap<string, string | undefined>> {
  const results = new Map<string, string | undefined>();
  const plans = services.map((starting) => {
    const step = getNextScalingStep(starting);
    return { starting, step, priority: getPriority(starting.record, step) };
  });
  let busyPriority = Infinity;
  for (const { starting, step, priority } of plans.toSorted((a, b) => a.priority - b.priority)) {
    const { record, service } = starting;
    if (step !== undefined) results.set(record.spec.Name, undefined);
    if (isOrdered && priority > busyPriority) continue;
    if (isBeingScheduled(starting)) busyPriority = priority;
    if (step === undefined) continue;
    const base =
      service.Spec.Labels?.[switchLabel] === "stopped" ? record.spec : removeScalingStep(service.Spec, record);
    const spec = applyScalingStep(base, step, { nodeIds, takesPorts: orchestrator === "Skein" });
    try {
      await writeSpec(getApi(takeover, orchestrator), service, spec);
      busyPriority = priority;
    } catch (error) {
      results.set(record.spec.Name, getCliMessage(error));
    }
  }
  return results;
}

/**
 * Restarts a service that has used up its restart attempts, typically while its database was starting. Raising the
 * limit instead would restart the tasks when the limit is restored.
 */
async function restartIfExhausted(
  takeover: Takeover,
  orchestrator: Orchestrator,
  starting: StartingService,
  exhaustedSince: Map<string, number>,
): Promise<undefined> {
  const { session } = takeover;
  const { ID, Spec, UpdateStatus } = starting.service;
  const since = exhaustedSince.get(ID) ?? session.now();
  exhaustedSince.delete(ID);
  // A rolling update refills the slots one after another.
  if (!hasExhaustedSlot(starting) || ["updating", "rollback_started"].includes(UpdateStatus?.State ?? "")) return;
  if (session.now() - since < restartDelayMs) return void exhaustedSince.set(ID, since);
  const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: Spec.TaskTemplate.ForceUpdate + 1 };
  if (await writeSpec(getApi(takeover, orchestrator), starting.service, { ...Spec, TaskTemplate }))
    session.log(`Restarting service ${Spec.Name}, because it has reached its restart limit`);
}

/** Removes what the scaling steps have added. Neither orchestrator restarts a task when a constraint is removed. */
export async function removeTemporarySettings(takeover: Takeover, orchestrator: Orchestrator): Promise<void> {
  if (orchestrator === "Swarm") await removePendingTasks(takeover);
  const records = new Map(listRecords(takeover, orchestrator).map((record) => [record.spec.Name, record]));
  await updateServices(getApi(takeover, orchestrator), (spec) => {
    const record = records.get(spec.Name);
    return record !== undefined && spec.Labels?.[switchLabel] === "starting"
      ? removeScalingStep(spec, record)
      : undefined;
  });
}

/**
 * Scales away the tasks that fit on no node, so that the final spec creates them again. Swarm stops scheduling a
 * pending task when its service is updated, even if the update does not replace the task.
 */
async function removePendingTasks(takeover: Takeover): Promise<void> {
  const { services, nodeIds } = await readServices(takeover, "Swarm");
  for (const { record, service, tasks } of services) {
    const applied = getAppliedStep(service.Spec, record.spec);
    if (applied === undefined || isScaledByUser(service.Spec, applied) || isTiedToData(record)) continue;
    const replicas = applied.replicas - countSlots(tasks.filter(isUnschedulable));
    if (replicas < 0 || replicas === applied.replicas) continue;
    const spec = applyScalingStep(
      removeScalingStep(service.Spec, record),
      { replicas },
      { nodeIds, takesPorts: false },
    );
    if (!(await writeSpec(takeover.swarm, service, spec))) continue;
    await waitWithAdvice(takeover, `${spec.Name} to scale down`, async () => {
      const all = await takeover.swarm.get<readonly Task[]>("/tasks");
      const wanted = all.filter(
        ({ ServiceID, DesiredState }) => ServiceID === service.ID && DesiredState === "running",
      );
      return countSlots(wanted) > replicas ? "Swarm has not removed the pending tasks yet" : undefined;
    });
  }
}

/** Reads the cluster again, and prints the result with a warning for everything that does not run. */
export async function reportResult(takeover: Takeover, orchestrator: Orchestrator): Promise<void> {
  const { session, state } = takeover;
  const api = getApi(takeover, orchestrator);
  const [swarmNodes, nodes, services, tasks] = await Promise.all([
    listNodes(takeover.swarm),
    listNodes(api),
    api.get<readonly Service[]>("/services"),
    api.get<readonly Task[]>("/tasks"),
  ]);
  const downNodes = nodes.filter(({ Status }) => Status.State !== "ready");
  const running = tasks.filter((task) => isRunning(task) && !downNodes.some(({ ID }) => ID === task.NodeID));
  const records = listSwitchedServices(takeover);
  const incomplete = records.flatMap((record) => {
    const service = services.find(({ Spec }) => Spec.Name === record.spec.Name);
    const count = countSlots(running.filter(({ ServiceID }) => ServiceID === service?.ID));
    if (service === undefined) return `${record.spec.Name} was removed from ${orchestrator}`;
    if (count >= record.running - (record.spec.Mode.Global === undefined ? 0 : (record.lost ?? 0)))
      return listExceptions(record, orchestrator);
    const cause =
      record.lost && isTiedToData(record)
        ? ". It was scaled down, because a node with its data has left the Swarm. Restore the data before you scale it up"
        : "";
    return `${record.spec.Name} runs ${count} of the ${record.running} tasks that it had${cause}`;
  });
  const stopped = services
    .filter(({ Spec }) => Spec.Labels?.[switchLabel] === "stopped" && isStopped(Spec) && !isJob(Spec))
    .map(({ Spec }) => `${Spec.Name} exists only in Skein, and is stopped. Start it with \`skein service start\``);
  for (const text of [...incomplete, ...stopped]) session.log(`Warning: service ${text}`);
  for (const node of downNodes) {
    const isMember = swarmNodes.some(({ ID }) => ID === node.ID || state.ids[ID] === node.ID);
    const fix = isMember
      ? "Bring it back online"
      : `It has left the Swarm. Remove it from Skein with \`${formatRemoval("skein", node)}\` on a manager`;
    session.log(`Warning: node ${getNodeName(node)} is ${node.Status.State}. ${fix}`);
  }
  session.log(
    `The ${incomplete.length + stopped.length === 0 ? "" : "other "}services are running in ${orchestrator}.`,
  );
}

/** Describes the tasks that the takeover has not waited for. */
function listExceptions({ spec, failing, finished }: ServiceRecord, orchestrator: Orchestrator): readonly string[] {
  const undo = spec.Mode.Replicated === undefined ? "remove the constraint" : "scale the service up";
  const deploy = orchestrator === "Skein" ? "deploy a change to the service" : "deploy its stack";
  const change =
    spec.Mode.Replicated === undefined
      ? "has a constraint that excludes each node with"
      : `was scaled to ${spec.Mode.Replicated.Replicas}, because it had`;
  return [
    ...(failing
      ? [`${spec.Name} had tasks that kept exiting before the takeover, and those tasks were not checked`]
      : []),
    ...(finished
      ? [`${spec.Name} ${change} a finished one-off task. To run that task again, ${undo}, or ${deploy}`]
      : []),
  ];
}

/** Lists the switched services with the IDs of the given cluster. */
function listRecords(takeover: Takeover, orchestrator: Orchestrator): readonly ServiceRecord[] {
  const { ids } = takeover.state;
  return listSwitchedServices(takeover).map((record) => {
    if (orchestrator === "Swarm") return record;
    const slots = Object.entries(record.slots).map(([slot, id]) => [slot, ids[id] ?? id]);
    return { ...record, spec: translateSpec(record.spec, ids), slots: Object.fromEntries(slots) };
  });
}
