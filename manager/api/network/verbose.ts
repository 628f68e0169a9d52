import type { View } from "../../../model/cluster/view.ts";
import type { Network } from "../../../model/network/network.ts";
import { formatTaskName, type Service } from "../../../model/service/service.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { isAssigned, isTerminal, type Task } from "../../../model/task/task.ts";
import { listVisibleServices } from "../rows.ts";

/**
 * Returns the extra fields of `docker network inspect --verbose`: the network's services, their tasks, and the nodes
 * that run them.
 */
export function getVerboseDetails(view: View, { id }: Network): Readonly<Record<string, unknown>> {
  const services = listVisibleServices(view).flatMap((service) => {
    const tasks = [...view.tasksOfService(service.id)].filter((task) => isAssigned(task) && !isTerminal(task));
    const attachedTasks = tasks.filter((task) => getAddress(task, id) !== undefined);
    return attachedTasks.length === 0 ? [] : [{ service, tasks: attachedTasks }];
  });
  const nodes = new Set(services.flatMap(({ tasks }) => tasks.map(({ nodeId }) => nodeId)));
  return {
    Peers: [...view.nodes()]
      .filter((node) => nodes.has(node.id))
      .map(({ id: node, description, status }) => ({ Name: description?.hostname ?? node, IP: status.address })),
    Services: Object.fromEntries(
      services.map(({ service, tasks }) => [
        service.spec.Name,
        {
          VIP: getVirtualIp(service, id),
          Ports: [],
          LocalLBIndex: 0,
          Tasks: tasks.map((task) => convertTaskEndpoint(view, task, id)),
        },
      ]),
    ),
  };
}

function convertTaskEndpoint(view: View, task: Task, network: NetworkId): Readonly<Record<string, unknown>> {
  const { serviceName, slot, nodeId, id } = task;
  const host = nodeId === undefined ? undefined : view.node(nodeId)?.status.address;
  return {
    Name: formatTaskName(serviceName, slot, nodeId, id),
    EndpointID: "", // Leave the endpoint ID empty, because only the engine on the task's node has this ID.
    EndpointIP: getAddress(task, network) ?? "",
    Info: { "Host IP": host ?? "" },
  };
}

function getVirtualIp({ endpoint }: Service, network: NetworkId): string {
  return withoutPrefix(endpoint.virtualIps.find(({ networkId }) => networkId === network)?.address ?? "");
}

function getAddress({ attachments }: Task, network: NetworkId): string | undefined {
  const attachment = attachments.find(({ networkId }) => networkId === network);
  return attachment === undefined ? undefined : withoutPrefix(attachment.address);
}

function withoutPrefix(address: string): string {
  return address.replace(/\/.*/, "");
}
