import type { Instant } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type * as answer from "../../../model/api/responses.ts";
import { parseNodeLossPolicy } from "../../../model/labels/service.ts";
import { getPools } from "../../../model/network/addressing.ts";
import { getVni } from "../../../model/network/encryption.ts";
import type { Network } from "../../../model/network/network.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { type CheckStatus, describeUnready } from "../../../model/task/checks.ts";
import { describeClosedPorts } from "../../../model/task/closed-ports.ts";
import { isCommand } from "../../../model/task/role.ts";
import { type DesiredState, isLive, isTerminal, type Task } from "../../../model/task/task.ts";
import type { IngressLookup } from "./ingress-attachment.ts";
import { buildResponse, convertMeta, formatRfc3339, vniOption } from "./meta.ts";

interface TaskContext {
  /** Looks up the network of an attachment. */
  readonly networkOf: (id: NetworkId) => Network | undefined;
  readonly ingressOf?: IngressLookup;
  /** Whether the task is on a down node, and still receives its service's traffic. */
  readonly keepsTraffic?: boolean;
  readonly now: Instant;
}

/** Converts a task to Docker's API format. */
export function convertTask(task: Task, context: TaskContext): answer.Task {
  const { networkOf, ingressOf, now } = context;
  const ingress = ingressOf?.(task);
  const attachments = (ingress === undefined ? task.attachments : [ingress]).flatMap((attachment) => {
    const network = networkOf(attachment.networkId);
    if (network === undefined) return [];
    const { address } = attachment; // The address is empty on an engine-local network. It is then omitted, because clients cannot parse an empty address.
    const ipv6 = attachment.ipv6Address && { IPv6Addresses: [attachment.ipv6Address] };
    return [{ Network: convertAttachedNetwork(network), ...(address !== "" && { Addresses: [address] }), ...ipv6 }];
  });
  return buildResponse<answer.Task>({
    ...convertMeta(task.id, task.meta),
    Labels: {},
    Spec: task.spec,
    ServiceID: task.serviceId,
    // Omit the slot for a task that runs a release command, so that clients do not mistake the task for the newest
    // replica in that slot. The task is assigned to slot 1 only so that it can use the volumes of that slot.
    Slot: task.slot === 0 || isCommand(task) ? undefined : task.slot,
    Role: task.role.kind === "replica" ? undefined : task.role.kind,
    NodeID: task.nodeId,
    Status: convertStatus(task, context),
    DesiredState: getReportedDesiredState(task, now),
    NetworksAttachments: attachments.length === 0 ? undefined : attachments,
    GenericResources: task.genericResources,
    JobIteration: task.jobIteration === undefined ? undefined : { Index: task.jobIteration },
  });
}

/**
 * Returns the desired state to report to clients. If a task's node is down and the task is being replaced, the reported
 * state is "shutdown", because clients assume that a "running" task can serve traffic. The stored desired state is
 * unchanged, so the task can be kept if its node comes back.
 */
export function getReportedDesiredState(
  { desiredState, away, status, serviceLabels }: Task,
  now: Instant,
): DesiredState {
  if (away === undefined || isTerminal({ status }) || desiredState === "remove") return desiredState;
  const nodeLossPolicy = parseNodeLossPolicy(serviceLabels);
  return nodeLossPolicy.kind === "replace" && away + nodeLossPolicy.afterMs <= now ? "shutdown" : desiredState;
}

export function convertStatus(task: Task, { now, keepsTraffic }: Omit<TaskContext, "networkOf">): answer.TaskStatus {
  const { status } = task;
  // Report no PID or ports for an exited task, although the stored task still has the last reported values.
  const { hostPorts = [], pid = 0 } = isTerminal(task) ? {} : status;
  // The note comes first, because task lists truncate the error.
  const waitReason = keepsTraffic
    ? `still receives traffic; ${describeWaitReason(task, now)}`
    : describeWaitReason(task, now);
  const error = describeRetry(task, now) ?? ((status.error ?? "") === "" ? waitReason : status.error);
  // Put an image warning into the error field as well, because Docker clients display a task's error field but not its
  // message field.
  const imageWarning = isTerminal(task) && status.state !== "complete" ? undefined : status.imageWarning;
  const closedPorts = isLive(task) && task.away === undefined ? status.closedPorts : undefined;
  const checks = task.desiredState === "running" && task.away === undefined ? status.checks : undefined;
  const hasContainer = status.containerId !== undefined || status.exitCode !== undefined;
  return buildResponse<answer.TaskStatus>({
    Timestamp: formatRfc3339(status.timestamp),
    State: status.state,
    Message: status.message,
    Err:
      error ?? (closedPorts && describeClosedPorts(closedPorts)) ?? (checks && describeUnready(task)) ?? imageWarning,
    ImageWarning: imageWarning,
    RoutePorts: closedPorts && (closedPorts.isOverdue === true ? "overdue" : "waiting"),
    Checks: checks && {
      ...(checks.ready && { Ready: convertCheck(checks.ready) }),
      ...(checks.primary && { Primary: convertCheck(checks.primary) }),
    },
    ContainerStatus: hasContainer
      ? { ContainerID: status.containerId ?? "", PID: pid, ExitCode: status.exitCode ?? 0 }
      : undefined,
    PortStatus: hostPorts.length === 0 ? {} : { Ports: hostPorts },
  });
}

function convertCheck({ isPassing, output, since }: CheckStatus): answer.CheckStatus {
  return { Passing: isPassing, Output: output, Since: formatRfc3339(since) };
}

/**
 * Returns the "restarting in ..." message for a task that has already failed although its start time is still in the
 * future. The managers create the next attempt only when that start time is reached.
 */
function describeRetry(
  { desiredState, status, startAfter = 0, restart, away }: Task,
  now: Instant,
): string | undefined {
  const willRetry = isTerminal({ status }) && away === undefined && desiredState === "ready" && startAfter > now;
  if (!willRetry) return undefined;
  const attempt = (restart?.attempt ?? 0) + 1;
  return `restarting in ${formatWaitTime(startAfter - now)}, attempt ${attempt}: ${status.error ?? status.message}`;
}

/** Explains why a task is waiting. The text goes into the error field, because task lists show that field. */
function describeWaitReason(
  { desiredState, status, startAfter = 0, restart, away, serviceLabels, role }: Task,
  now: Instant,
): string | undefined {
  if (isTerminal({ status })) return undefined;
  if (status.isInterrupted === true)
    return "interrupted by an event on its node, such as a reboot; not ready again yet";
  if (away !== undefined) return `node has been down for ${formatWaitTime(now - away)}; task state is unknown`;
  if (desiredState !== "ready" || isCommand({ role })) return undefined;
  if (restart !== undefined && startAfter > now) {
    return `restarting in ${formatWaitTime(startAfter - now)}, attempt ${restart.attempt}: ${restart.error}`;
  }
  const isFenced = parseNodeLossPolicy(serviceLabels).kind === "fence" && startAfter <= now;
  return isFenced ? "waiting for confirmation that the previous task has stopped" : undefined;
}

function convertAttachedNetwork(network: Network): answer.AttachedNetwork {
  const { spec } = network;
  const configs = getPools(network).map(({ subnet, gateway }) => ({ Subnet: subnet, Gateway: gateway }));
  // If the user requested a subnet without a gateway, show the allocated gateway in the spec, as Swarm does.
  const requested = spec.IPAM.Config.flatMap(({ Subnet, IPRange }) =>
    configs.filter((pool) => pool.Subnet === Subnet).map((pool) => ({ ...pool, ...(IPRange && { Range: IPRange }) })),
  );
  return {
    ...convertMeta(network.id, network.meta),
    Spec: {
      Name: spec.Name,
      Labels: spec.Labels,
      DriverConfiguration: {
        Name: spec.Driver,
        ...(Object.keys(spec.Options).length > 0 && { Options: spec.Options }),
      },
      ...(spec.Ingress && { Ingress: true }),
      ...(spec.Attachable && { Attachable: true }),
      ...(spec.Internal && { Internal: true }),
      ...(network.ipv6 !== undefined && { IPv6Enabled: true }),
      IPAMOptions: { Driver: { Name: "default" }, ...(requested.length > 0 && { Configs: requested }) },
      Scope: "swarm",
    },
    DriverState: {
      Name: spec.Driver,
      ...(network.vni !== 0 && { Options: { [vniOption]: String(getVni(network)) } }),
    },
    IPAMOptions: { Driver: { Name: "default" }, ...(configs.length > 0 && { Configs: configs }) },
  };
}
