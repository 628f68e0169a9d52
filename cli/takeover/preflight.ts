import { ignoreNotFound } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { hasRouteLabels } from "../../client/service/urls.ts";
import type { Network, SecretOrConfig, Service, Task } from "../../model/api/responses.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { throwIfProblems, prefixProblemsWithHostName as withName } from "../machine/checks.ts";
import { getNodeName, listNodes } from "../machine/cluster.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { getCliMessage } from "../machine/session.ts";
import { listViolatedConstraints, locateData, type Replica } from "./moved-data.ts";
import { describePlacementProblem } from "./plan.ts";
import { dropLostSlots, isTiedToData } from "./scaling.ts";
import { statePath } from "./scripts.ts";
import { getNetworkIds } from "./snapshot.ts";
import {
  getPublishedPorts,
  isActive,
  isJob,
  isRunning,
  type ServiceRecord,
  toServiceRecord,
  toStoppedSwarmSpec,
  usesNodeLocalData,
} from "./specs.ts";
import { hashJson } from "./state.ts";
import { findContainer, getApi, isSkeinActive, listSwitchedServices, type Orchestrator } from "./switch.ts";
import type { Takeover } from "./takeover.ts";

/*
 * The checks before a command stops anything. Both clusters may have changed since the state was saved, so these
 * functions also bring the state up to date.
 */

/** Throws if Swarm's services have temporary specs, because those specs must never be recorded as the originals. */
export async function rejectUnrecordedTakeover(swarm: NodeApi): Promise<void> {
  const services = await swarm.get<readonly Service[]>("/services");
  if (services.some(({ Spec }) => Spec.Labels?.[switchLabel] !== undefined))
    throw new CliError(
      `a takeover is in progress, but neither ${statePath} nor its copy in Swarm exists. Specify a manager that has the file, ` +
        "or return to Swarm manually: stop the services in Skein with `skein service stop`, deploy your stacks to Swarm, and make Swarm's nodes active",
    );
}

/** Checks that Skein can take the services after an interrupted command, and saves where they run. */
export async function prepareResumedStart(takeover: Takeover): Promise<void> {
  await recordNewNodes(takeover);
  const { swarm, state, members } = takeover;
  const [services, tasks] = await Promise.all([
    swarm.get<readonly Service[]>("/services"),
    swarm.get<readonly Task[]>("/tasks"),
  ]);
  const located = state.phase === "returning" ? await locateReplicas(takeover, "Swarm", state.services) : undefined;
  const records = located?.records ?? state.services;
  const fix = "Run `skein takeover back` first";
  throwIfProblems([
    ...(await checkSkeinNodes(takeover)),
    ...(located?.problems ?? []),
    ...members
      .filter(({ id }) => state.ids[id] === undefined && records.some(({ slots }) => Object.values(slots).includes(id)))
      .map(({ hostname }) => `node ${hostname}: the node runs tasks, but is not part of Skein. ${fix}`),
    ...services
      .filter(({ Spec }) => !records.some(({ spec }) => spec.Name === Spec.Name))
      .filter(({ ID }) => tasks.some((task) => task.ServiceID === ID && isActive(task)))
      .map(({ Spec }) => `service ${Spec.Name}: the service was created in Swarm during the takeover. ${fix}`),
  ]);
  await takeover.save({ phase: "starting", services: records });
}

/** Checks that Swarm can run the services again, and saves where they run. */
export async function prepareReturn(takeover: Takeover): Promise<void> {
  await recordNewNodes(takeover);
  const { skein, swarm, state, session } = takeover;
  const nodeProblems = await checkSkeinNodes(takeover);
  // Once Skein is paused, the data cannot move, and the user may have removed a service from Swarm on purpose.
  if (state.phase === "returning" && !(await isSkeinActive(takeover))) return throwIfProblems(nodeProblems);
  const [services, nodes, swarmServices] = await Promise.all([
    skein.get<readonly Service[]>("/services"),
    listNodes(skein),
    swarm.get<readonly Service[]>("/services"),
  ]);
  const checked = await checkSwarmServices(takeover, swarmServices, services);
  const located = await locateReplicas(takeover, "Skein", checked.records);
  const ports = getPublishedPorts(checked.records);
  const needsProxyPorts = ports.includes(80) || ports.includes(443);
  throwIfProblems([
    ...nodeProblems,
    ...checked.problems,
    ...located.problems,
    ...nodes
      .filter(({ ID }) => !Object.values(state.ids).includes(ID))
      .map(
        (node) =>
          `node ${getNodeName(node)}: the node is not part of the Swarm. Move its data, and remove it from Skein`,
      ),
    ...services
      .filter(({ Spec }) => needsProxyPorts && hasRouteLabels(Spec.Labels))
      .map(
        ({ Spec }) =>
          `service ${Spec.Name}: its HTTP routes use ports 80 and 443, which Swarm needs. Remove the routes`,
      ),
  ]);
  for (const spec of checked.missing) {
    await swarm.post("/services/create", toStoppedSwarmSpec(spec));
    session.log(`Recreated service ${spec.Name} in Swarm`);
  }
  if (state.phase === "skein") {
    const hashes = new Map(services.map(({ Spec }) => [Spec.Name, hashJson(Spec)]));
    const before = new Map(Object.entries(state.hashes ?? {}));
    for (const name of new Set([...before.keys(), ...hashes.keys()])) {
      const change = !before.has(name) ? "created" : !hashes.has(name) ? "removed" : "changed";
      if (hashes.get(name) !== before.get(name))
        session.log(`Warning: service ${name} was ${change} in Skein. This change is not copied to Swarm`);
    }
  }
  await takeover.save({ phase: "returning", services: await allowDataNodes(takeover, located.records) });
}

/** Checks what Skein runs before `finish` removes the way back. A service may have been removed on purpose. */
export async function checkFinish(takeover: Takeover): Promise<void> {
  const { skein, session } = takeover;
  const [services, tasks] = await Promise.all([
    skein.get<readonly Service[]>("/services"),
    skein.get<readonly Task[]>("/tasks"),
  ]);
  for (const { spec, running } of listSwitchedServices(takeover)) {
    const id = services.find(({ Spec }) => Spec.Name === spec.Name)?.ID;
    if (running > 0 && !tasks.some((task) => task.ServiceID === id && isRunning(task)))
      session.log(
        `Warning: service ${spec.Name} ran in Swarm, but ${id === undefined ? "was removed from" : "has no running task in"} Skein`,
      );
  }
}

/** Removes the constraints that would keep a service away from the node to which Skein has moved its data. */
async function allowDataNodes({ swarm, state, session }: Takeover, records: readonly ServiceRecord[]) {
  const nodes = await listNodes(swarm);
  return records.map((record): ServiceRecord => {
    const { spec, slots } = record;
    const before = Object.values(state.services.find((other) => other.spec.Name === spec.Name)?.slots ?? {});
    const newNodes = nodes.filter(({ ID }) => Object.values(slots).includes(ID) && !before.includes(ID));
    const violated = isTiedToData(record) ? listViolatedConstraints(spec, newNodes) : [];
    if (violated.length === 0) return record;
    session.log(
      `Warning: service ${spec.Name} returns without the constraint ${violated.join(" and ")}, because its data is now on ${newNodes.map(getNodeName).join(" and ")}. ` +
        "Change your compose file before you deploy to Swarm, or the service starts with outdated data",
    );
    const { Placement } = spec.TaskTemplate;
    const Constraints = (Placement?.Constraints ?? []).filter((constraint) => !violated.includes(constraint));
    return {
      ...record,
      spec: { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { ...Placement, Constraints } } },
    };
  });
}

/** Returns the reasons why Skein could not start or stop the containers on a node of the Swarm. */
export async function checkSkeinNodes({ skein, members, state }: Takeover): Promise<readonly string[]> {
  const nodes = await listNodes(skein).catch((error: unknown) => {
    throw new CliError(
      `${getCliMessage(error)}\nSkein does not respond. Run \`systemctl start skeind\` on the managers. ` +
        "If half or more of the managers are permanently lost, run `skein swarm init --force-new-cluster` on a remaining manager.",
    );
  });
  const problems = await Promise.all(
    members.map(async (member) => {
      const node = nodes.find(({ ID }) => ID === state.ids[member.id]);
      if (node?.Status.State === "ready") return [];
      if (node !== undefined)
        return `node ${member.hostname}: the node is ${node.Status.State} in Skein. Run \`systemctl start skeind\` on it, and wait until it is ready`;
      const container = await findContainer({ members: [member] }, (orchestrator) => orchestrator === "Skein");
      return container === undefined ? [] : `${container}, but the node was removed from Skein. Remove the container`;
    }),
  );
  return problems.flat();
}

/**
 * Records the nodes that have joined the Swarm during the takeover. A host that was removed and has joined again has a
 * new ID in Swarm, but the same ID in Skein.
 */
async function recordNewNodes(takeover: Takeover): Promise<void> {
  for (const { id, hostname, host } of takeover.members) {
    const { nodes, ids, services } = takeover.state;
    if (Object.hasOwn(nodes, id)) continue;
    const [swarmNodes, skeinNodes] = await Promise.all([listNodes(takeover.swarm), listNodes(takeover.skein)]);
    const skeinId = skeinNodes.find((node) => getNodeName(node) === hostname && node.Status.State === "ready")?.ID;
    const isActive = swarmNodes.some(({ ID, Spec }) => ID === id && Spec.Availability === "active");
    const rename = (nodeId: string): string => (skeinId !== undefined && ids[nodeId] === skeinId ? id : nodeId);
    await takeover.save({
      nodes: { ...nodes, [id]: { ssh: host.name, isActive } },
      ids: { ...ids, ...(skeinId !== undefined && { [id]: skeinId }) },
      services: services.map((record) => ({
        ...record,
        slots: Object.fromEntries(Object.entries(record.slots).map(([slot, nodeId]) => [slot, rename(nodeId)])),
      })),
    });
  }
}

/** Checks that Swarm would accept each recorded spec. `missing` lists the services that must be created again. */
async function checkSwarmServices(
  takeover: Takeover,
  swarmServices: readonly Service[],
  skeinServices: readonly Service[],
) {
  const { swarm, state } = takeover;
  const lists = await Promise.all(["/secrets", "/configs"].map((path) => swarm.get<readonly SecretOrConfig[]>(path)));
  const existingIds = new Set(lists.flat().map(({ ID }) => ID));
  // The IDs of the predefined networks do not appear in the network list.
  for (const id of new Set(listSwitchedServices(takeover).flatMap(({ spec }) => getNetworkIds(spec))))
    if ((await ignoreNotFound(swarm.get<Network>(`/networks/${id}`))) !== undefined) existingIds.add(id);
  const problems: string[] = [];
  const missing: ServiceSpec[] = [];
  const records = state.services.flatMap((record): readonly ServiceRecord[] => {
    const { spec } = record;
    if (isJob(spec)) return [record];
    const service = swarmServices.find(({ Spec }) => Spec.Name === spec.Name);
    if (service === undefined && !skeinServices.some(({ Spec }) => Spec.Name === spec.Name)) return [];
    const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
    const references = [
      ...getNetworkIds(spec),
      ...Secrets.map(({ SecretID }) => SecretID),
      ...Configs.map(({ ConfigID }) => ConfigID),
    ];
    if (references.every((id) => existingIds.has(id))) {
      if (service === undefined) missing.push(spec);
      return [record];
    }
    if (service !== undefined && service.Spec.Labels?.[switchLabel] === undefined)
      return [{ ...record, spec: toServiceRecord(service, []).spec }];
    problems.push(
      `service ${spec.Name}: one of its networks, secrets or configs was removed from Swarm. Deploy the service to Swarm again. It does not start there while the nodes are paused`,
    );
    return [record];
  });
  const ports = records.flatMap(({ spec }) => spec.EndpointSpec?.Ports ?? []);
  for (const { Spec, Endpoint } of swarmServices) {
    if (records.some(({ spec }) => spec.Name === Spec.Name)) continue;
    const conflict = Endpoint.Ports?.find(({ PublishedPort, Protocol }) =>
      ports.some((port) => PublishedPort && port.PublishedPort === PublishedPort && port.Protocol === Protocol),
    );
    if (conflict !== undefined)
      problems.push(
        `service ${Spec.Name}: it was created in Swarm during the takeover, and publishes port ${conflict.PublishedPort}, which another service needs. Remove the service from Swarm`,
      );
  }
  return { records, problems, missing };
}

/**
 * Returns the services, each with the nodes on which its replicas last ran. The nodes are looked up again, because
 * either orchestrator may have moved a replica and its data.
 */
async function locateReplicas(takeover: Takeover, orchestrator: Orchestrator, saved: readonly ServiceRecord[]) {
  const { state, members } = takeover;
  const api = getApi(takeover, orchestrator);
  const [services, tasks, nodes, copies] = await Promise.all([
    api.get<readonly Service[]>("/services"),
    api.get<readonly Task[]>("/tasks"),
    listNodes(api),
    orchestrator === "Skein" ? api.get("/skein/v1/volumes?size=false") : [],
  ]);
  const swarmIds = [...members.map(({ id }) => id), ...Object.keys(state.nodes)];
  const toSwarmId = (id = ""): string => swarmIds.find((swarmId) => state.ids[swarmId] === id) ?? id;
  const isUsable = (id: string): boolean =>
    state.nodes[id]?.isActive === true && members.some((node) => node.id === id);
  const findReadyNode = ({ NodeID }: Task) => nodes.find(({ ID, Status }) => ID === NodeID && Status.State === "ready");
  const swarmCopies = copies.map((copy) => ({ ...copy, NodeID: toSwarmId(copy.NodeID) }));
  const problems: string[] = [];
  const records = saved.map((record) => {
    const { Name, Mode } = record.spec;
    if (Mode.Replicated === undefined) return record;
    const id = services.find(({ Spec }) => Spec.Name === Name)?.ID;
    // Swarm's history includes tasks from before the takeover, whose nodes may no longer have the data.
    const usesHistory = orchestrator === "Skein" && usesNodeLocalData(record.spec);
    const started = tasks
      .filter(
        (task) => task.ServiceID === id && (usesHistory ? task.Status.ContainerStatus?.ContainerID : isRunning(task)),
      )
      .toSorted(
        (a, b) => Number(isRunning(a)) - Number(isRunning(b)) || Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt),
      );
    // The takeover has numbered the slots from 1. A lost slot runs again if the user has restored its data.
    const before = Object.values(record.slots);
    const replicas: Replica[] = [];
    const liveTasks: Task[] = [];
    for (let index = 0; index < before.length + (record.lost ?? 0); index += 1) {
      const task = started.findLast(({ Slot }) => Slot === index + 1);
      const isLive = task !== undefined && isRunning(task) && findReadyNode(task) !== undefined;
      const nodeId = isLive || (task !== undefined && !record.lost) ? toSwarmId(task.NodeID) : before[index];
      if (nodeId === undefined) break;
      const hostname = members.find((member) => member.id === nodeId)?.hostname ?? "";
      replicas.push({ nodeId, hostname, isRunning: isLive });
      if (isLive) liveTasks.push(task);
    }
    const data = locateData(record.spec, replicas, state.phase === "starting" ? [] : swarmCopies);
    const found = data.nodeIds;
    for (const { nodeId, text } of data.problems) if (isUsable(nodeId)) problems.push(`service ${Name}: ${text}`);
    // If an interrupted switch has started only some replicas under new slot numbers, the saved nodes still apply.
    const isRenumbered =
      state.phase !== "skein" && liveTasks.length < before.length && found.every((nodeId) => before.includes(nodeId));
    if (isRenumbered) return record;
    const slots = Object.fromEntries(found.map((nodeId, index) => [`${index + 1}`, nodeId]));
    const located = { ...record, slots, lost: before.length + (record.lost ?? 0) - found.length };
    const keptSlots = dropLostSlots(located, isUsable).slots;
    const strandedTask = liveTasks.find(({ Slot }) => !Object.hasOwn(keptSlots, `${Slot}`));
    const inactiveNode = nodes.find(
      ({ ID, Status }) => Status.State === "ready" && found.includes(toSwarmId(ID)) && !isUsable(toSwarmId(ID)),
    );
    const dataProblem =
      inactiveNode !== undefined
        ? `its data is on ${getNodeName(inactiveNode)}, which is not active in Swarm. Move the data with \`skein service move\``
        : strandedTask !== undefined &&
          state.phase === "skein" &&
          `Swarm cannot start slot ${strandedTask.Slot}, because the data of an earlier slot is lost. Restore that slot in Skein, or stop the service`;
    problems.push(
      ...withName(`service ${Name}`, [
        describePlacementProblem(located),
        orchestrator === "Skein" && isTiedToData(record) && dataProblem,
      ]),
    );
    return located;
  });
  return { records, problems };
}
