import type { ServiceId, TaskId } from "../../model/shared/id.ts";
import type { Assignments, NamedTask, PortItem, ServiceItem, TaskAddress } from "../../model/task/assignment.ts";
import type { DesiredDataPlane, SecondaryAddress } from "../desired-state.ts";
import { getTaskTag } from "./peer-message.ts";
import { getCurrentReport, listIntermediaries, type PeerStates } from "./peer-states.ts";

/*
 * The leader selects the primary of a service. Each node also reports its own primaries directly to the other nodes,
 * so that traffic follows a failover of the application even if there is no leader.
 */

export interface PrimaryContext {
  readonly assignments: Assignments;
  readonly peers: PeerStates;
  /** Returns the index of the node that has an address. */
  readonly findOwner: (address: TaskAddress) => number | undefined;
}

interface Candidate {
  readonly taskId: TaskId;
  readonly nodeIndex: number | undefined;
  /** Whether the leader has selected this task. */
  readonly isAssigned: boolean;
}

export class PrimarySelector {
  #selected = new Map<ServiceId, TaskId | undefined>();

  /** Whether any service of this node has a `primary` check. Only then does the node send reports. */
  get isInUse(): boolean {
    return this.#selected.size > 0;
  }

  /** Returns the state in which each such service has its current primary as the only backend. */
  select(assigned: DesiredDataPlane, context: PrimaryContext): DesiredDataPlane {
    const previous = this.#selected;
    this.#selected = new Map(
      [...listCandidates(assigned, context)].map(([serviceId, candidates]) => {
        const isPassing = (candidate: Candidate): boolean | undefined => getResult(candidate, assigned, context);
        return [serviceId, choosePrimary(candidates, isPassing, previous.get(serviceId))];
      }),
    );
    if (!this.isInUse) return assigned;
    const ports = assigned.ports.map((port) => withPortPrimary(port, this.#selected.get(port.serviceId)));
    const networks = new Map(
      [...assigned.networks].map(([id, network]) => {
        const services = network.services.map((item) => withServicePrimary(item, this.#selected.get(item.serviceId)));
        return [id, { ...network, services }];
      }),
    );
    return { ...assigned, ports, networks, secondaries: listSecondaries(ports, networks) };
  }
}

/** `isPassing` returns undefined if there is no current report about the task. */
function choosePrimary(
  candidates: readonly Candidate[],
  isPassing: (candidate: Candidate) => boolean | undefined,
  previous: TaskId | undefined,
): TaskId | undefined {
  const assigned = candidates.find(({ isAssigned }) => isAssigned);
  const passing = new Set(candidates.filter(isPassing).map(({ taskId }) => taskId));
  if (assigned !== undefined && passing.has(assigned.taskId)) return assigned.taskId;
  if (previous !== undefined && passing.has(previous)) return previous;
  // Different nodes could choose differently among several tasks, so only the leader may do that.
  if (passing.size === 1) return [...passing][0];
  return assigned !== undefined && isPassing(assigned) === undefined ? assigned.taskId : undefined;
}

function getResult(
  { taskId, nodeIndex, isAssigned }: Candidate,
  { self }: DesiredDataPlane,
  { assignments, peers }: PrimaryContext,
): boolean | undefined {
  if (nodeIndex === undefined) return undefined;
  if (nodeIndex === self.slice) {
    const item = assignments.get(`task/${taskId}`);
    return item?.kind === "task" && item.isPrimary === true;
  }
  // If only the link to the node is cut, the leader's information is as good as that of the other nodes.
  if (peers.silent.has(nodeIndex) && listIntermediaries(peers, nodeIndex).length > 0) return isAssigned;
  return getCurrentReport(peers, nodeIndex)?.primaries.includes(getTaskTag(taskId));
}

function listCandidates(
  { ports, networks }: DesiredDataPlane,
  { findOwner }: PrimaryContext,
): ReadonlyMap<ServiceId, readonly Candidate[]> {
  const found = new Map<ServiceId, Candidate[]>();
  const add = (id: ServiceId, tasks: readonly (TaskAddress & { taskId: TaskId })[], isAssigned: boolean): void => {
    const candidates = tasks.map((task) => ({ taskId: task.taskId, nodeIndex: findOwner(task), isAssigned }));
    found.set(id, [...(found.get(id) ?? []), ...candidates]);
  };
  for (const { serviceId, backends, secondaries } of ports) {
    if (secondaries === undefined || found.has(serviceId)) continue;
    add(serviceId, backends, true);
    add(serviceId, secondaries, false);
  }
  for (const [networkId, { services }] of networks) {
    const onNetwork = (tasks: readonly NamedTask[]) => tasks.map((task) => ({ ...task, networkId }));
    for (const { serviceId, backends, starting = [] } of services.filter(({ hasPrimary }) => hasPrimary)) {
      add(serviceId, onNetwork(backends), true);
      add(serviceId, onNetwork(starting), false);
    }
  }
  return found;
}

function withPortPrimary(port: PortItem, primary: TaskId | undefined): PortItem {
  if (port.secondaries === undefined) return port;
  const tasks = [...port.backends, ...port.secondaries];
  return {
    ...port,
    backends: tasks.filter(({ taskId }) => taskId === primary),
    secondaries: tasks.filter(({ taskId }) => taskId !== primary),
  };
}

function withServicePrimary(service: ServiceItem, primary: TaskId | undefined): ServiceItem {
  if (service.hasPrimary !== true) return service;
  const tasks = [...service.backends, ...(service.starting ?? [])];
  return {
    ...service,
    backends: tasks.filter(({ taskId }) => taskId === primary),
    starting: tasks.flatMap((task) => (task.taskId === primary ? [] : { ...task, isWithheld: true as const })),
  };
}

function listSecondaries(
  ports: readonly PortItem[],
  networks: DesiredDataPlane["networks"],
): readonly SecondaryAddress[] {
  // A host-mode port always leads to the task on its node, and the rules cannot tell its connections from the others.
  const hostTargets = ports.flatMap(({ mode, backends }) => (mode === "host" ? backends : []));
  const onMesh = ports
    .flatMap(({ protocol, secondaries = [] }) => (protocol === "tcp" ? secondaries : []))
    .filter(({ address, port }) => !hostTargets.some((target) => target.address === address && target.port === port))
    .map(({ address, port }) => ({ address, port }));
  const onNetworks = [...networks].flatMap(([networkId, { services }]) =>
    services
      .flatMap(({ hasPrimary, starting = [] }) => (hasPrimary === true ? starting : []))
      .map(({ address }) => ({ address, networkId })),
  );
  return [...onMesh, ...onNetworks];
}
