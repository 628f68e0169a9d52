import type { Instant } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getStandbyPolicy, type StandbyPolicy } from "../../../model/labels/features/standby.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getHostname, getNodeName } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { isDatabaseDirectory } from "../../../model/volume/database.ts";
import { listUnownedStandbys, unknownOrigin } from "../../../model/volume/standby.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import { getDemand } from "../../../scheduler/load.ts";
import { listVolumes } from "../../operations/replica.ts";
import { listBlockedRefreshes } from "./blocked-refreshes.ts";
import { describeOverrun, findOverrun, findSlowdown } from "./schedule.ts";

/** Returns the obstacles to standby copies that follow from a new spec, so that a deploy can print them. */
export function listSpecWarnings(
  view: View,
  spec: ServiceSpec,
  id: ServiceId | undefined,
  now: Instant,
): readonly string[] {
  const warnings: (string | undefined)[] = [...listBlockedRefreshes(view, spec, id)];
  if (id === undefined) warnings.push(describeUnusedCopy(view, spec));
  const policy = getStandbyPolicy(spec);
  if (policy !== undefined)
    warnings.push(
      describeMissingNode(view, spec),
      describeSlowHealthCheck(spec, policy),
      describeLiveDatabase(spec),
      id && describeNewVolumes(view, spec, id),
    );
  if (id !== undefined) warnings.push(...listCostWarnings(view, spec, id, now));
  return [...new Set(warnings.filter((warning) => warning !== undefined))];
}

/** Returns the obstacles that go away without a change of the service, or that only delay the copies. */
export function listSpecNotes(view: View, spec: ServiceSpec): readonly string[] {
  const policy = getStandbyPolicy(spec);
  if (policy === undefined) return [];
  const usable = [...view.nodes()].filter(
    (node) => node.spec.Availability === "active" && node.status.state !== "down",
  );
  const missingNode = usable.length < 2 ? describeMissingNode(view, spec) : undefined;
  return [missingNode, describeSlowHealthCheck(spec, policy)].filter((note) => note !== undefined);
}

function isAllowed({ TaskTemplate }: ServiceSpec, node: Node): boolean {
  return satisfiesConstraints(getConstraints(TaskTemplate), node);
}

function describeMissingNode(view: View, spec: ServiceSpec): string | undefined {
  const subject = `service ${spec.Name} cannot have a standby copy`;
  const perNode = getNodeVolumeSources(spec.TaskTemplate).find((source) => /\{\{.*Node\.(ID|Hostname)/s.test(source));
  if (perNode !== undefined)
    return `${subject}, because the name of volume ${perNode} depends on the node: rename the volume`;
  const nodes = [...view.nodes()];
  if (nodes.length < 2) return `service ${spec.Name} needs a second active node for its standby copy`;
  const allowed = nodes.filter((node) => isAllowed(spec, node));
  if (allowed.length < 2)
    return `${subject}, because its constraints match fewer than two nodes: change the constraints`;
  const { memoryBytes, nanoCpus } = getDemand(spec.TaskTemplate, []);
  const large = allowed.filter(
    ({ description }) => !description || (description.memoryBytes >= memoryBytes && description.nanoCpus >= nanoCpus),
  );
  if (large.length < 2)
    return `${subject}, because its reservations fit on fewer than two nodes: lower the reservations`;
  const unavailable = large.filter((node) => node.spec.Availability !== "active" || node.status.state === "down");
  const usableCount = large.length - unavailable.length;
  if (usableCount < 2)
    return `the standby copy of service ${spec.Name} waits for a second node that is ready and active (unavailable: ${unavailable.slice(0, 5).map(getHostname).join(", ")})`;
  const shared = getNodeVolumeSources(spec.TaskTemplate).find((source) => !source.includes("{{"));
  if (shared === undefined || (spec.Mode.Replicated?.Replicas ?? 1) < usableCount) return undefined;
  return `${subject} while its replicas use volume ${shared} on every node: add a node, or use one volume per slot, such as data-{{.Task.Slot}}`;
}

/** A failover needs a copy of exactly the replica's volumes. */
function describeNewVolumes(view: View, spec: ServiceSpec, id: ServiceId): string | undefined {
  const service = view.service(id);
  if (service === undefined) return undefined;
  for (const { serviceId, slot, from, volumes, capturedAt, retiredAt } of view.standbys()) {
    if (serviceId !== id || capturedAt === undefined || retiredAt !== undefined) continue;
    const names = listVolumes(view, { service: { ...service, spec }, slot }, from).map(({ name }) => name);
    if ([...new Set(names)].sort().join() !== volumes.join())
      return `service ${spec.Name} cannot fail over until a standby copy with its new volumes is complete: check that with "skein service explain ${spec.Name}"`;
  }
  return undefined;
}

export function describeLiveDatabase(spec: ServiceSpec): string | undefined {
  if (getStandbyPolicy(spec)?.mode !== "live") return undefined;
  const mount = spec.TaskTemplate.ContainerSpec.Mounts?.find(
    (each) => each.Type !== "tmpfs" && isDatabaseDirectory(spec, each),
  );
  return (
    mount &&
    `service ${spec.Name} has a database in ${mount.Target}, which may not start from a live standby copy: remove skein.standby.mode=live`
  );
}

/** Applies the measurements of the earlier refreshes to the new policy. */
export function listCostWarnings(view: View, spec: ServiceSpec, id: ServiceId, now: Instant): readonly string[] {
  const policy = getStandbyPolicy(spec);
  if (policy === undefined) return [];
  for (const standby of view.standbys()) {
    if (standby.serviceId !== id || standby.retiredAt !== undefined) continue;
    const overrun = findOverrun(policy, standby);
    const cost = overrun === undefined ? findSlowdown(policy, standby, now)?.description : describeOverrun(overrun);
    if (cost !== undefined) return [`the standby copy of service ${spec.Name} falls behind: ${cost}`];
  }
  return [];
}

const defaultHealthIntervalMs = 30_000;

/** The source lets one health check finish between two pauses. */
function describeSlowHealthCheck({ Name, TaskTemplate }: ServiceSpec, policy: StandbyPolicy): string | undefined {
  const check = TaskTemplate.ContainerSpec.Healthcheck;
  if (policy.mode === "live" || check === undefined || check.Test?.[0] === "NONE") return undefined;
  const intervalMs = (check.Interval ?? 0) / 1e6 || defaultHealthIntervalMs;
  if (intervalMs <= policy.intervalMs) return undefined;
  return `the standby copy of service ${Name} is refreshed only once per health check (every ${formatWaitTime(intervalMs)}): shorten the health check interval, or raise skein.standby`;
}

/** A cluster that was rebuilt without a recent state backup has the copy, but no record of the lost volumes. */
function describeUnusedCopy(view: View, { Name, Labels, TaskTemplate }: ServiceSpec): string | undefined {
  const names = getNodeVolumeSources(TaskTemplate);
  const copy = listUnownedStandbys(view, names, Labels[stackLabel]).find(({ from }) => from === unknownOrigin.from);
  if (copy === undefined) return undefined;
  return `${getNodeName(view, copy.to)} has a standby copy of volume ${names.join(", ")} from ${new Date(copy.capturedAt).toISOString()}: to use that data, run "skein service failover ${Name} --copy ${copy.id}"`;
}
