import { isListening } from "../../../model/node/description.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { PortConfig } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import type { PortBinding } from "../../../model/task/standalone.ts";
import { isTerminal, type Task } from "../../../model/task/task.ts";
import { dynamicPorts } from "../../../overlay-net/ipam/published-port.ts";
import { getHostPorts } from "../../../scheduler/load.ts";
import type { Draft } from "../../store/draft.ts";
import { portKey } from "../../store/index.ts";
import { isPortTaken, isProxyPort, isTunnelPort } from "../../store/published-ports.ts";

/**
 * Updates a standalone container's DNS records and published ports from its node's report. `before` is the stored task
 * before the report was applied.
 */
export function observeStandalone(draft: Draft, before: Task, { isStopped }: TaskReport): void {
  if (before.spec.Runtime !== "attachment" || isStopped === undefined) return;
  const [service, task] = [draft.service(before.serviceId), draft.task(before.id)];
  if (service === undefined || task === undefined || isTerminal(task)) return;
  const bindings = service.standalone?.bindings ?? [];
  const ports = isStopped ? [] : bindPorts(draft, task, bindings).flatMap((port) => port ?? []);
  const renamedService = withAliasReplaced(service, before.status.containerName, task.status.containerName);
  putPorts(
    draft,
    { ...renamedService, standalone: { bindings } },
    { ...task, status: { ...task.status, isStopped } },
    ports,
  );
}

/** Reserves the published ports and the addresses of a container that is about to start. Throws if a port is in use. */
export function reserveForStart(draft: Draft, service: Service, bindings: readonly PortBinding[]): void {
  const [task] = draft.tasksOfService(service.id);
  if (task === undefined) throw new SkeinError("NOT_FOUND", { kind: "service", name: service.id });
  const boundPorts = bindPorts(draft, task, bindings);
  const conflictingBinding = bindings.find((_, index) => boundPorts[index] === undefined);
  if (conflictingBinding !== undefined) {
    const reason = `Bind for ${conflictingBinding.HostIps?.[0] ?? "0.0.0.0"}:${conflictingBinding.PublishedPort} failed: port is already allocated`;
    throw new SkeinError("UNKNOWN", { reason });
  }
  const ports = boundPorts.flatMap((port) => port ?? []);
  putPorts(draft, { ...service, standalone: { bindings, isStarting: true } }, task, ports);
}

/**
 * Stores the published ports in both the task and its hidden service. The entry in the service prevents other services
 * from publishing the same ports on the routing mesh.
 */
function putPorts(draft: Draft, service: Service, task: Task, ports: readonly PortConfig[]): void {
  const spec = { ...service.spec, EndpointSpec: { Mode: "dnsrr", Ports: ports } } as const;
  const nextService = { ...service, spec, endpoint: { ...service.endpoint, ports } };
  if (!isSame(nextService, draft.service(service.id))) draft.put("service", nextService);
  const nextTask = { ...task, ports };
  if (!isSame(nextTask, draft.task(task.id))) draft.put("task", nextTask);
}

/**
 * Returns the host port for each binding, or undefined for a binding whose port is in use. The task keeps the ports
 * that it already has.
 */
function bindPorts(draft: Draft, task: Task, bindings: readonly PortBinding[]): readonly (PortConfig | undefined)[] {
  if (bindings.length === 0 || task.nodeId === undefined) return [];
  const node = draft.node(task.nodeId);
  const otherTasks = [...draft.tasksOfNode(task.nodeId)].filter((other) => other.id !== task.id && !isTerminal(other));
  const used = new Set(otherTasks.flatMap(({ ports }) => getHostPorts(ports)));
  const requestedPortKeys = new Set(bindings.map(({ Protocol, PublishedPort }) => `${Protocol}/${PublishedPort}`));
  return bindings.map((binding) => {
    const { Protocol, TargetPort, PublishedPort, LastPublishedPort, HostIps } = binding;
    const isFree = (port: number): boolean => {
      const key = `${Protocol}/${port}`;
      if (used.has(key) || isTunnelPort(draft, key) || isProxyPort(draft, key) || isIngressPort(draft, key))
        return false;
      if (port === PublishedPort && LastPublishedPort === undefined) return true;
      const isHostProcess = Protocol === "tcp" && node !== undefined && isListening(node, port);
      return (port === PublishedPort || !requestedPortKeys.has(key)) && !isHostProcess && !isPortTaken(draft, key);
    };
    const { first, last } =
      PublishedPort === 0 ? dynamicPorts : { first: PublishedPort, last: LastPublishedPort ?? PublishedPort };
    let port = task.ports.find(
      (held) =>
        held.Protocol === Protocol &&
        held.TargetPort === TargetPort &&
        (held.PublishedPort ?? 0) >= first &&
        (held.PublishedPort ?? 0) <= last &&
        !used.has(portKey(held)),
    )?.PublishedPort;
    for (let next: number = first; port === undefined && next <= last; next += 1) if (isFree(next)) port = next;
    if (port === undefined) return undefined;
    used.add(`${Protocol}/${port}`);
    return { Protocol, TargetPort, PublishedPort: port, PublishMode: "host", ...(HostIps && { HostIps }) };
  });
}

function isIngressPort(draft: Draft, key: string): boolean {
  return draft
    .find("service", "port", key)
    .some(({ endpoint }) => endpoint.ports.some((port) => port.PublishMode === "ingress" && portKey(port) === key));
}

/**
 * A container's name is its first alias on each network. After `docker rename`, that alias is replaced with the new
 * name.
 */
function withAliasReplaced(service: Service, oldName: string | undefined, newName: string | undefined): Service {
  if (oldName === undefined || newName === undefined || oldName === newName) return service;
  const { TaskTemplate } = getRequestedService(service).spec;
  const Networks = (TaskTemplate.Networks ?? []).map((network) =>
    network.Aliases?.[0] === oldName ? { ...network, Aliases: network.Aliases.with(0, newName) } : network,
  );
  return { ...service, spec: { ...service.spec, TaskTemplate: { ...TaskTemplate, Networks } } };
}
