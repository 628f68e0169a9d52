import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { containerLabel, getConnectedContainerId } from "../../../model/labels/attachment.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../../model/network/requirements.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import { invalid, precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { findPool, getReservedAddresses, resolveRequestedIpv6 } from "../../../overlay-net/ipam/network-address.ts";
import { requireHostAddress } from "../../../overlay-net/ipam/subnet.ts";
import type { Draft } from "../../store/draft.ts";
import { addressKey } from "../../store/index.ts";
import { isAddressTaken } from "../../store/reads.ts";
import { resolveNetwork } from "../../store/references.ts";
import { findReleasableTasks, isReleasable, releaseContainer } from "../../store/stopped-containers.ts";
import { requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { createService } from "../service/service.ts";
import { reserveForStart } from "./standalone.ts";

/**
 * Attaches a standalone container to swarm networks, which gives it an address, DNS names and published ports.
 * Internally, the container is represented as the only task of a hidden service.
 */
export function attach(draft: Draft, command: Command & { kind: "attach" }, context: Context): CommandResult {
  const node = requireRow(draft, "node", command.nodeId);
  const repeated = findRepeatedAttachment(draft, command);
  if (repeated !== undefined) return { id: repeated.id, warnings: [] };
  const before = command.id === undefined ? undefined : requireRow(draft, "service", command.id);
  if (before === undefined) requireAttachmentCapacity(draft, node.id);
  else if (before.attachedTo !== node.id) throw new SkeinError("NOT_FOUND", { kind: "service", name: before.id });
  const current = (before && getRequestedService(before).spec.TaskTemplate.Networks) ?? [];
  if (command.networks.length > limits.networksMax)
    throw invalid(`a container can be connected to at most ${limits.networksMax} networks`);
  // If the container is already on a network, keep the stored entry for that network. The node's copy of the entry may
  // be stale, for example after a rename.
  const networks = command.networks.map(
    (requested) =>
      current.find(({ Target }) => Target === requested.Target) ??
      validateAttachment(draft, toIpv4Request(draft, requested), command),
  );
  const added = networks.filter((network) => !current.includes(network));
  const { containerId, bindings, phase } = command;
  if (before !== undefined) {
    if (new Set(command.networks.map(({ Target }) => Target)).size < command.networks.length)
      throw new SkeinError("FORBIDDEN", { reason: "the container is already connected to that network" });
    const TaskTemplate = { ...getRequestedService(before).spec.TaskTemplate, Networks: networks };
    // Checks the node here, because the scheduler does not re-evaluate a task that is already assigned.
    const [unmetNeed] = findUnmetRequirements(
      getNetworkRequirements({ ...TaskTemplate, Networks: added }, draft),
      node,
    );
    if (added.length > 0 && unmetNeed !== undefined)
      throw precondition(`this node cannot join the network: ${unmetNeed}`);
    const changed = { ...before, spec: { ...before.spec, TaskTemplate } };
    draft.put("service", changed);
    if (phase === "start") reserveForStart(draft, changed, bindings ?? before.standalone?.bindings ?? []);
    return { id: before.id, warnings: [] };
  }
  const spec = {
    Name: `attachment-${context.mint()}`,
    Labels: {},
    TaskTemplate: {
      ContainerSpec: { Image: "", ...(containerId !== undefined && { Labels: { [containerLabel]: containerId } }) },
      RestartPolicy: { Condition: "none" },
      Networks: networks,
      ForceUpdate: 0,
      Runtime: "attachment",
    },
    Mode: { Replicated: { Replicas: 1 } },
    EndpointSpec: { Mode: "dnsrr", Ports: [] },
  } as const;
  const created = createService(draft, { kind: "createService", spec }, context);
  const service = requireRow(draft, "service", created.id ?? "");
  draft.put("service", { ...service, attachedTo: node.id, standalone: { bindings: bindings ?? [] } });
  return created;
}

/**
 * A node repeats a request whose response was lost. A second attachment would hold its addresses until the container is
 * removed.
 */
function findRepeatedAttachment(
  draft: Draft,
  { id, nodeId, containerId, networks }: Command & { kind: "attach" },
): Service | undefined {
  if (id !== undefined || containerId === undefined) return undefined;
  const listTargets = (entries: readonly NetworkAttachmentConfig[] = []): string =>
    entries.map(({ Target }) => Target).join();
  return draft.find("service", "network", networks[0]?.Target ?? "").find((service) => {
    const { TaskTemplate } = getRequestedService(service).spec;
    return (
      service.attachedTo === nodeId &&
      service.removedAt === undefined &&
      getConnectedContainerId(TaskTemplate) === containerId &&
      listTargets(TaskTemplate.Networks) === listTargets(networks)
    );
  });
}

/**
 * Limits how many standalone containers on one node can be attached to swarm networks. Without the limit, a single node
 * could fill the cluster state.
 */
function requireAttachmentCapacity(draft: Draft, nodeId: NodeId): void {
  const { attachmentsPerNodeMax: max } = limits;
  // Detach the oldest stopped containers to free their mesh addresses. A node has only 253 mesh addresses, and its
  // tasks need them too.
  const stoppedTasks = findReleasableTasks(draft, draft.tasksOfNode(nodeId));
  for (const task of stoppedTasks.slice(0, 1 - limits.stoppedContainersPerNodeMax)) releaseContainer(draft, task);
  const attachments = [...draft.tasksOfNode(nodeId)].filter(({ spec }) => spec.Runtime === "attachment");
  if (attachments.length < max) return;
  throw new SkeinError("BUSY", {
    queue: `the list of containers attached to swarm networks on node ${nodeId}`,
    limit: `${max}`,
  });
}

function toIpv4Request(draft: Draft, { IPv6Address, ...requested }: NetworkAttachmentConfig): NetworkAttachmentConfig {
  if (IPv6Address === undefined) return requested;
  return {
    ...requested,
    Address: resolveRequestedIpv6(resolveNetwork(draft, requested.Target), IPv6Address, requested.Address),
  };
}

/**
 * Validates a network that the container joins. If the container requests a static address that a stopped container
 * holds, that address is freed.
 */
function validateAttachment(
  draft: Draft,
  requested: NetworkAttachmentConfig,
  { phase }: Command & { kind: "attach" },
): NetworkAttachmentConfig {
  const { Address: address, ...withAnyAddress } = requested;
  const network = resolveNetwork(draft, requested.Target);
  const { Name, Attachable } = network.spec;
  if (!Attachable) throw new SkeinError("FORBIDDEN", { reason: `network ${Name} not manually attachable` });
  if (address === undefined) return requested;
  if (network.subnet === "") throw invalid(`--ip: network ${Name} was not created with --subnet`);
  const { subnet, gateway } = findPool(network, address);
  requireHostAddress(subnet, address, "--ip");
  const [holder] = draft.find("task", "address", addressKey(network.id, address));
  // Allow the conflict while the new container is only being created. Docker Compose creates the new container before
  // it stops the old container that holds the address. The new container gets the address when it starts.
  if (holder?.spec.Runtime === "attachment" && phase === "stopped") return withAnyAddress;
  if (holder !== undefined && isReleasable(draft, holder)) releaseContainer(draft, holder);
  if (![gateway, ...getReservedAddresses(network)].includes(address) && !isAddressTaken(draft, network.id, address))
    return requested;
  throw new SkeinError("CONFLICT", { reason: `address ${address} of network ${Name} is already in use` });
}
