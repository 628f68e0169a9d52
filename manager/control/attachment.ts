import { invalid, SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import { limits } from "../../base/limit.ts";
import { containerLabel } from "../../model/attachment-label.ts";
import type { Command, CommandResult } from "../../model/command.ts";
import type { Network } from "../../model/network.ts";
import { networkNeedsOf, unmetNeeds } from "../../model/network-needs.ts";
import type { NetworkAttachmentConfig } from "../../model/service-spec.ts";
import { addressForIpv6, poolAt, reservedAddresses } from "../../overlay-net/network-address.ts";
import { hostIn } from "../../overlay-net/subnet.ts";
import type { Draft } from "../store/draft.ts";
import { isAddressTaken } from "../store/reads.ts";
import { resolveNetwork } from "../store/references.ts";
import { precondition, requireRow } from "./check.ts";
import type { Context } from "./context.ts";
import { createService } from "./service.ts";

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
  const networks = command.networks.map((wanted) => byIpv4(draft, wanted));
  const added = networks.filter(({ Target }) => !held.some((one) => one.Target === Target));
  for (const { Target, Address } of added) {
    const network = resolveNetwork(draft, Target);
    const { Name, Attachable } = network.spec;
    if (!Attachable) throw new SkeinError("FORBIDDEN", { reason: `network ${Name} not manually attachable` });
    if (Address !== undefined) requireFree(draft, network, Address);
  }
  if (before !== undefined) {
    if (new Set(command.networks.map(({ Target }) => Target)).size < command.networks.length)
      throw new SkeinError("FORBIDDEN", { reason: "the container is on that network already" });
    const TaskTemplate = { ...before.spec.TaskTemplate, Networks: networks };
    // The task has its node already, so the scheduler does not look at it again.
    const [lack] = unmetNeeds(networkNeedsOf({ ...TaskTemplate, Networks: added }, draft), node);
    if (added.length > 0 && lack !== undefined) throw precondition(`this node cannot join the network: ${lack}`);
    draft.put("service", { ...before, spec: { ...before.spec, TaskTemplate } });
    return { id: before.id, warnings: [] };
  }
  const { containerId } = command;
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
    EndpointSpec: { Mode: "dnsrr", Ports: command.ports },
  } as const;
  const made = createService(draft, { kind: "createService", spec }, context);
  const service = requireRow(draft, "service", made.id ?? "");
  draft.put("service", { ...service, attachedTo: node.id });
  return made;
}

/** Limits the attachments of a node, so that one node cannot fill the swarm's state. */
function requireRoom(draft: Draft, nodeId: NodeId): void {
  const { attachmentsPerNodeMax: max } = limits;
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

function requireFree(draft: Draft, network: Network, address: string): void {
  if (network.subnet === "") throw invalid(`--ip: network ${network.spec.Name} was not created with --subnet`);
  const { subnet, gateway } = poolAt(network, address);
  hostIn(subnet, address, "--ip");
  if (![gateway, ...reservedAddresses(network)].includes(address) && !isAddressTaken(draft, network.id, address))
    return;
  throw new SkeinError("CONFLICT", { reason: `address ${address} of network ${network.spec.Name} is already in use` });
}
