import { hasHttpRoutePort } from "../model/http/route-ports.ts";
import type { ContainerNetworking, EngineAttachment, SandboxState } from "../model/network/container-networking.ts";
import { localDrivers } from "../model/network/local.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";
import type { ContainerEndpoint, ContainerNetwork } from "./container.ts";

/**
 * Returns the names of the Docker networks that the task's container must stay connected to. The gateway network is
 * included only if the container was created on that network. A task without an overlay network may join the gateway
 * network later, or not at all.
 */
export function getRequiredNetworks(
  task: TaskItem,
  { attachments }: ContainerNetworking,
  { mode }: ContainerNetwork,
): readonly string[] {
  if (mode === "host" || mode === "none") return [];
  const userAttachments = attachments.slice(0, task.attachments.length);
  const requiredAttachments = userAttachments.some(usesSkeinDriver) ? attachments : userAttachments;
  return [...new Set([mode, ...requiredAttachments.map(({ network }) => network.name)])];
}

function usesSkeinDriver({ network }: EngineAttachment): boolean {
  return !localDrivers.includes(network.driver) && network.driver !== network.name;
}

/**
 * Returns the network attachments that are needed to reconnect the container. Returns undefined if the container must
 * be replaced instead, which is necessary in two cases:
 * - The network uses one of Docker's built-in drivers, which may assign a different address.
 * - The container has interface sysctls, which are applied only when it starts.
 */
export function planReconnections(
  task: TaskItem,
  { attachments, gateway }: ContainerNetworking,
  disconnected: readonly string[],
): readonly EngineAttachment[] | undefined {
  const sysctls = Object.keys(task.spec.ContainerSpec.Sysctls ?? {});
  if (sysctls.some((name) => /^net\.\w+\.\w+\.eth\d/.test(name))) return undefined;
  const found = [...attachments, ...(gateway === undefined ? [] : [gateway])].filter(
    (attachment) => usesSkeinDriver(attachment) && disconnected.includes(attachment.network.name),
  );
  return found.length === disconnected.length ? found : undefined;
}

export interface InterfaceFault {
  readonly reason: string;
  /** Set if the fault is on the host's end of the veth pair. The data plane may still repair such a fault. */
  readonly isOutside?: true;
}

/** Compares the endpoints that the engine lists with the interfaces in the container's network namespace. */
export function findInterfaceFault(
  endpoints: readonly ContainerEndpoint[],
  { interfaces }: SandboxState,
  isSelfManaged: boolean,
): InterfaceFault | undefined {
  if (isSelfManaged) {
    // Count the interfaces, but do not check their addresses. VPN clients and virtual machines move addresses to their
    // own interfaces.
    const activeInterfaces = interfaces.filter(
      ({ kind, isUp }) => isUp && ["veth", "macvlan", "ipvlan"].includes(kind),
    );
    if (activeInterfaces.length < endpoints.length) return { reason: "a network interface was deleted or is down" };
    const workingInterfaces = activeInterfaces.filter(({ kind, hasCarrier }) => hasCarrier || kind !== "veth");
    return workingInterfaces.length < endpoints.length
      ? { reason: "a network interface has no carrier", isOutside: true }
      : undefined;
  }
  for (const { network, address } of endpoints) {
    if (address === "") continue; // The network is IPv6-only.
    const found = interfaces.find(({ addresses }) => addresses.includes(address));
    if (found === undefined) return { reason: `no interface has the address ${address} of network ${network}` };
    const subject = `interface ${found.name} of network ${network}`;
    if (!found.isUp) return { reason: `${subject} is down` };
    // A missing carrier is a fault only for a veth interface. A macvlan interface has no carrier while the host's cable
    // is unplugged, and a new container would not fix that.
    if (found.kind === "veth" && !found.hasCarrier) return { reason: `${subject} has no carrier`, isOutside: true };
  }
  return undefined;
}

/**
 * Returns this node's tasks that receive external traffic (through a published port or a route) but have no overlay
 * network. These tasks need the gateway network. A container that started before its port was published is not
 * connected to that network yet.
 */
export function findPublishedTasksWithoutOverlay(assignments: Assignments): readonly TaskItem[] {
  const items = [...assignments.values()];
  const publishedTaskIds = new Set(
    items.flatMap((item) => (item.kind === "port" ? item.backends.map(({ taskId }) => taskId) : [])),
  );
  const engineNetworks = new Set(items.flatMap((item) => (item.kind === "network" && item.vni === 0 ? [item.id] : [])));
  return items
    .filter((item) => item.kind === "task")
    .filter(
      (task) =>
        task.attachments.every(({ networkId }) => engineNetworks.has(networkId)) &&
        (publishedTaskIds.has(task.id) || hasHttpRoutePort(task)),
    );
}
