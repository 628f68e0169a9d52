import { invalid, SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import { limits } from "../../base/limit.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { containerLabel } from "../../model/labels/attachment.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../model/network/requirements.ts";
import type { NetworkAttachmentConfig } from "../../model/service/spec.ts";
import { addressForIpv6, poolAt, reservedAddresses } from "../../overlay-net/network-address.ts";
import { hostIn } from "../../overlay-net/subnet.ts";
import type { Draft } from "../store/draft.ts";
import { addressKey } from "../store/index.ts";
import { isAddressTaken } from "../store/reads.ts";
import { resolveNetwork } from "../store/references.ts";
import { findReleasable, isReleasable, releaseContainer } from "../store/stopped-containers.ts";
import { precondition, requireRow } from "./check.ts";
import type { Context } from "./context.ts";
import { createService } from "./service.ts";
import { reserveForStart } from "./standalone.ts";

/**
 * Connects a container that is started by hand on a node to the swarm's networks: it gets an address, a name and published ports. Other
 * nodes see it as a task of a service. Clients do not see that service.
 */
export function attach(draft: Draft, command: Command & { kind: "attach" }, context: Context): CommandResult {
  const node = requireRow(draft, "node", command.nodeId);
  const before = command.id === undefined ? undefined : requireRow(draft, "service", command.id);
  if (before === undefined) requireRoom(draft, node.id);
  else if (before.attachedTo !== node.id) throw new SkeinError("NOT_FOUND", { kind: "service", name: before.id });
  const held = before?.spec.TaskTemplate.Networks ?? [];
  if (command.networks.length > limits.networksMax)
    throw invalid(`a container can be on at most ${limits.networksMax} networks`);
  // The node's copy of a network that the container already has may be older, for example from before a rename.
  const networks = command.networks.map(
    (wanted) => held.find(({ Target }) => Target === wanted.Target) ?? admit(draft, byIpv4(draft, wanted), command),
  );
  const added = networks.filter((network) => !held.includes(network));
  const { containerId, bindings, phase } = command;
  if (before !== undefined) {
    if (new Set(command.networks.map(({ Target }) => Target)).size < command.networks.length)
      throw new SkeinError("FORBIDDEN", { reason: "the container is on that network already" });
    const TaskTemplate = { ...before.spec.TaskTemplate, Networks: networks };
    // The task has its node already, so the scheduler does not look at it again.
    const [lack] = findUnmetRequirements(getNetworkRequirements({ ...TaskTemplate, Networks: added }, draft), node);
    if (added.length > 0 && lack !== undefined) throw precondition(`this node cannot join the network: ${lack}`);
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
    EndpointSpec: { Mode: "dnsrr", Ports: bindings === undefined ? command.ports : [] },
  } as const;
  const made = createService(draft, { kind: "createService", spec }, context);
  const service = requireRow(draft, "service", made.id ?? "");
  draft.put("service", { ...service, attachedTo: node.id, ...(bindings && { standalone: { bindings } }) });
  return made;
}

/** Limits the attachments of a node, so that one node cannot fill the swarm's state. */
function requireRoom(draft: Draft, nodeId: NodeId): void {
  const { attachmentsPerNodeMax: max } = limits;
  // Each container also holds one of the node's 253 mesh addresses, which tasks need too.
  const stopped = findReleasable(draft, draft.tasksOfNode(nodeId));
  for (const task of stopped.slice(0, 1 - limits.stoppedContainersPerNodeMax)) releaseContainer(draft, task);
  const own = [...draft.tasksOfNode(nodeId)].filter(({ spec }) => spec.Runtime === "attachment");
  if (own.length < max) return;
  throw new SkeinError("BUSY", {
    queue: `the list of containers that node ${nodeId} has on the swarm's networks`,
    limit: `${max}`,
  });
}

function byIpv4(draft: Draft, { IPv6Address, ...wanted }: NetworkAttachmentConfig): NetworkAttachmentConfig {
  if (IPv6Address === undefined) return wanted;
  return { ...wanted, Address: addressForIpv6(resolveNetwork(draft, wanted.Target), IPv6Address, wanted.Address) };
}

/** Checks a network that the container joins, and frees the static address that it asks for if a stopped container holds it. */
function admit(
  draft: Draft,
  wanted: NetworkAttachmentConfig,
  { phase }: Command & { kind: "attach" },
): NetworkAttachmentConfig {
  const { Address: address, ...withAnyAddress } = wanted;
  const network = resolveNetwork(draft, wanted.Target);
  const { Name, Attachable } = network.spec;
  if (!Attachable) throw new SkeinError("FORBIDDEN", { reason: `network ${Name} not manually attachable` });
  if (address === undefined) return wanted;
  if (network.subnet === "") throw invalid(`--ip: network ${Name} was not created with --subnet`);
  const { subnet, gateway } = poolAt(network, address);
  hostIn(subnet, address, "--ip");
  const [holder] = draft.find("task", "address", addressKey(network.id, address));
  // docker compose creates the new container before it stops the old one. The new one gets its address when it starts.
  if (holder?.spec.Runtime === "attachment" && phase === "stopped") return withAnyAddress;
  if (holder !== undefined && isReleasable(draft, holder)) releaseContainer(draft, holder);
  if (![gateway, ...reservedAddresses(network)].includes(address) && !isAddressTaken(draft, network.id, address))
    return wanted;
  throw new SkeinError("CONFLICT", { reason: `address ${address} of network ${Name} is already in use` });
}
