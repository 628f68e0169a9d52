import type { IpFamily } from "../../base/ip/address.ts";
import type { NetworkId, ServiceId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import type { TaskItem } from "../../model/task/assignment.ts";
import type { DesiredNetwork } from "../desired-state.ts";
import { createIpv6Mapper } from "../ipam/dual-stack.ts";

/*
 * Lets a task resolve its own address before the leader has distributed the task's DNS record. That record arrives only
 * after the container has started. An application that resolves `tasks.NAME` at startup would therefore find no
 * address, and might exit. A query from a task proves that the task has started, so the resolver adds the task's own
 * address to the response.
 */

export interface SelfRecord {
  readonly serviceId: ServiceId;
  readonly addresses: Readonly<Record<NetworkId, string>>;
}

/** Returns undefined if the task is stopping, must pass a health check first, or is not a replica of a service. */
export function getSelfRecord(task: TaskItem): SelfRecord | undefined {
  const { serviceId, spec, desiredState, attachments, isCommand } = task;
  const [test = "NONE"] = spec.ContainerSpec.Healthcheck?.Test ?? [];
  const isDesiredRunning = desiredState === "running" || desiredState === "complete";
  if (!isDesiredRunning || test !== "NONE" || spec.Runtime === "attachment" || isCommand === true) return undefined;
  const addresses = attachments.map(({ networkId, address }) => [networkId, stripPrefixLength(address)] as const);
  return { serviceId, addresses: Object.fromEntries(addresses) };
}

/** If `name` resolves to the task addresses of this task's own service, returns this task's address on the network. */
export function findOwnAddress(
  { serviceId, addresses }: SelfRecord,
  network: DesiredNetwork,
  { name, family }: { readonly name: string; readonly family: IpFamily },
): string | undefined {
  const service = network.services.find((candidate) => candidate.serviceId === serviceId);
  const address = addresses[network.id];
  const isWithheld = service?.hasPrimary ?? service?.starting?.find((task) => task.address === address)?.isWithheld;
  const resolvesToTasks = (serviceName: string): boolean =>
    name === `tasks.${serviceName}` ||
    (name === serviceName && service?.virtualIp === undefined && isWithheld !== true);
  if (address === undefined || service?.names.some(resolvesToTasks) !== true) return undefined;
  return family === 4 ? address : network.ipv6 && createIpv6Mapper(network.ipv6.addressing)(address);
}
