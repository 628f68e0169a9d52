import type { Command } from "../../../model/cluster/command.ts";
import {
  choice,
  count,
  keepZero,
  labels,
  list,
  objectSchema,
  readDocument,
  text,
} from "../../../model/parse/schema.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import { invalid, SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId, type ServiceId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { PortBinding } from "../../../model/task/standalone.ts";
import type { AttachmentRequest, ManagerBackend } from "../backend.ts";
import { findNetwork } from "../rows.ts";
import { checkBinding } from "./port-bindings.ts";

/**
 * Attaches a standalone container on the given node to swarm networks. `document` is the node's unvalidated request.
 * Throws SkeinError: NOT_FOUND for an unknown network, FORBIDDEN for a non-attachable network, CONFLICT for an address
 * in use, and BAD_REQUEST if no address is free.
 */
export async function attach(
  manager: ManagerBackend,
  nodeId: NodeId,
  { document, signal }: { readonly document: unknown; readonly signal: AbortSignal },
): Promise<{ readonly id: string; readonly taskId: string }> {
  const { Networks, Id, Container, Bindings, Phase } = readDocument(attachmentRequestSchema, document);
  const networks = Networks.map((network) => ({ ...network, Target: findNetwork(manager.view(), network.Target).id }));
  const command = {
    kind: "attach",
    nodeId,
    networks,
    ...(Bindings && { bindings: Bindings }),
    ...(Phase && { phase: Phase }),
  } as const;
  if ((Bindings?.length ?? 0) > limits.portsMax)
    throw invalid(`a container can publish at most ${limits.portsMax} ports`);
  for (const binding of Bindings ?? []) checkBinding(binding);
  if (Id !== undefined) return await updateAttachment(manager, { ...command, id: asId(Id) }, signal);
  const { id = "" } = await manager.submit(
    { ...command, ...(Container !== undefined && { containerId: Container }) },
    signal,
  );
  const [task] = manager.view().tasksOfService(asId(id));
  if (task?.gatewayAddress !== undefined) return { id, taskId: task.id };
  await manager.submit({ kind: "removeService", id: asId(id) }, signal);
  throw new SkeinError("BAD_REQUEST", {
    reason: `failed to attach to the network: ${task?.status.error ?? "no address available"}`,
  });
}

async function updateAttachment(
  manager: ManagerBackend,
  command: Command & { kind: "attach"; id: ServiceId },
  signal: AbortSignal,
) {
  const { id, networks } = command;
  await manager.submit(command, signal);
  const view = manager.view();
  const [task] = view.tasksOfService(id);
  const service = view.service(id);
  const assignedNetworks = (service && getServingService(service).spec.TaskTemplate.Networks) ?? [];
  const unassignedNetwork = networks.find(
    ({ Target }) => !assignedNetworks.some((candidate) => candidate.Target === Target),
  );
  if (task !== undefined && unassignedNetwork === undefined) return { id, taskId: task.id };
  const name = view.network(asId(unassignedNetwork?.Target ?? ""))?.spec.Name ?? "";
  throw new SkeinError("BAD_REQUEST", { reason: `no free address on network ${name}` });
}

/** Removes the attachment. Does nothing if it no longer exists or belongs to another node. */
export async function detach(
  manager: ManagerBackend,
  nodeId: NodeId,
  id: ServiceId,
  signal: AbortSignal,
): Promise<void> {
  if (manager.view().service(id)?.attachedTo !== nodeId) return;
  await manager.submit({ kind: "removeService", id }, signal);
}

const attachmentRequestSchema = objectSchema<AttachmentRequest>(
  {
    Id: text,
    Container: text,
    Phase: choice("start", "stopped"),
    Bindings: keepZero(
      list(
        objectSchema<PortBinding>(
          {
            Protocol: choice("tcp", "udp", "sctp"),
            TargetPort: count,
            PublishedPort: count,
            LastPublishedPort: count,
            HostIps: list(text),
          },
          { defaults: { Protocol: "tcp", TargetPort: 0, PublishedPort: 0 } },
        ),
      ),
    ),
    Networks: list(
      objectSchema<NetworkAttachmentConfig>(
        { Target: text, Aliases: list(text), DriverOpts: labels, Address: text, IPv6Address: text },
        { defaults: { Target: "" } },
      ),
    ),
  },
  { defaults: { Networks: [] } },
);
