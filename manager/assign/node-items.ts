import { assertPresent } from "../../base/assert.ts";
import { getTrustedRoots } from "../../model/cluster/root-ca.ts";
import { listOptionalPorts, withHttpRoutePorts } from "../../model/http/route-ports.ts";
import { findTaskImage, needsImageStore } from "../../model/image/lookup.ts";
import { getSetLabel } from "../../model/labels/table/read.ts";
import { getConditions } from "../../model/node/condition.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getTaskRegistryAuth } from "../../model/release/hold.ts";
import { getCurrentMonitorMs } from "../../model/service/monitor-period.ts";
import { getAuthForImage } from "../../model/service/registry-auth.ts";
import type { SecretOrConfigSpec } from "../../model/service/secret.ts";
import type { Service } from "../../model/service/service.ts";
import { getPreviewId } from "../../model/stack/preview.ts";
import {
  type AssignmentItem,
  getItemKey,
  type PortItem,
  type SecretOrConfigItem,
  type SelfItem,
  type TaskData,
  type TaskItem,
} from "../../model/task/assignment.ts";
import { getHostPortState } from "../../model/task/backends.ts";
import { isUpdateStep } from "../../model/task/origin.ts";
import { isCommand } from "../../model/task/role.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import type { IndexedView } from "../store/reads.ts";
import type { FaultGuard } from "./fault-guard.ts";
import type { FeatureAssignments } from "./feature-assignments.ts";
import { getPeerEncryption } from "./peer-encryption.ts";
import { getDirectIpv6 } from "./port-ipv6.ts";
import { getPublishOptions, toBackends } from "./shared-items.ts";
import { buildStackNames } from "./stack-names.ts";
import { buildTaskData } from "./task-data.ts";
import { buildUsedVolumes } from "./used-volumes.ts";

/** Caches the assignment for each stored object. Callers get the same assignment instance until the object changes. */
export class ItemCache {
  readonly #tasks = new WeakMap<Task, { readonly item: TaskItem; readonly registryAuth: string | undefined }>();
  readonly #secretsAndConfigs = new WeakMap<object, SecretOrConfigItem>();

  task(task: Task, registryAuth: string | undefined, data?: TaskData): TaskItem {
    const cached = this.#tasks.get(task);
    if (
      cached !== undefined &&
      cached.registryAuth === registryAuth &&
      JSON.stringify(cached.item.data) === JSON.stringify(data)
    )
      return cached.item;
    const auth = registryAuth && getAuthForImage(registryAuth, task.spec.ContainerSpec.Image);
    const item = { ...buildTaskItem(task, auth), ...(data && { data }) };
    this.#tasks.set(task, { item, registryAuth });
    return item;
  }

  payload(kind: SecretOrConfigItem["kind"], row: SecretOrConfigRow): SecretOrConfigItem {
    const cached = this.#secretsAndConfigs.get(row);
    if (cached !== undefined) return cached;
    const { Name: name, Data: data = "", Templating } = row.spec;
    const item: SecretOrConfigItem = {
      kind,
      id: row.id,
      name,
      data,
      ...(Templating !== undefined && { template: true }),
    };
    this.#secretsAndConfigs.set(row, item);
    return item;
  }
}

interface BuildContext {
  readonly memory: ItemCache;
  readonly guard: FaultGuard;
}

/** Returns the node-specific items: the node itself, its tasks, and their host-mode ports, secrets and configs. */
export function buildNodeItems(
  view: IndexedView,
  node: Node,
  { memory, guard, features }: BuildContext & { readonly features: readonly FeatureAssignments[] },
): readonly AssignmentItem[] {
  const tasks = getAssignedTasks(view, node, guard);
  const activeTasks = tasks.filter((task) => guard.make(task, () => !isTerminal(task)) === true);
  const buildItem = (task: Task, service = view.service(task.serviceId)): TaskItem =>
    withStoredImage(
      view,
      memory.task(
        task,
        getTaskRegistryAuth(service, task),
        guard.make(task, () => buildTaskData(service, task)),
      ),
    );
  const jobs = features.flatMap(({ listJobs }) => guard.make(node, () => listJobs?.(view, node, buildItem)) ?? []);
  const tasksToRun = [...activeTasks, ...jobs.flatMap(({ task }) => task ?? [])];
  return [
    { ...buildSelfItem(view, node, guard), ...guard.make(node, () => buildStackNames(view, activeTasks)) },
    ...tasks.map((task) => {
      const service = view.service(task.serviceId);
      const item = features.reduce(
        (built, { extendTask }) =>
          (extendTask && guard.make(task, () => extendTask(view, service, task, built))) ?? built,
        withMonitorPeriod(buildItem(task, service), service, task),
      );
      const ports = guard.make(task, () => withHttpRoutePorts(item.ports, service, task)) ?? item.ports;
      if (service === undefined || ports === item.ports) return item;
      const optionalPorts = guard.make(task, () => listOptionalPorts(service, task)) ?? [];
      return { ...item, ports, ...(optionalPorts.length > 0 && { optionalPorts }) };
    }),
    ...buildHostPortItems(view, activeTasks, guard),
    ...buildSecretAndConfigItems(view, tasksToRun, { memory, guard }),
    ...features.flatMap(({ buildItems }) => buildItems?.(view, node, tasksToRun) ?? []),
    ...jobs.map(({ item }) => item),
  ];
}

function withMonitorPeriod(item: TaskItem, service: Service | undefined, task: Task): TaskItem {
  return service === undefined || !isUpdateStep(task) ? item : { ...item, monitorMs: getCurrentMonitorMs(service) };
}

/**
 * Adds the digest of a stored image to the task's assignment, if the image store has an image that the task may pull.
 */
export function withStoredImage(view: IndexedView, item: TaskItem): TaskItem {
  const image = findTaskImage(view, item);
  if (image === undefined) return item;
  return { ...item, storedImage: image.id, ...(!needsImageStore(view, item) && { isImageCached: true }) };
}

/**
 * Returns the tasks assigned to the node, including tasks whose stored records are corrupt. Such tasks may be running,
 * and the worker would stop them if they were omitted.
 */
export function getAssignedTasks(view: IndexedView, node: Node, guard: FaultGuard): readonly Task[] {
  return view.tasksOfNode(node.id).filter((task) => guard.make(task, () => isAssigned(task)) !== false);
}

/** Whether both versions of the task produce the same assignments. Most reports change only the status. */
export function hasSameAssignment(row: Task, before: Task): boolean {
  const hasHostPorts = row.ports.some(({ PublishMode }) => PublishMode === "host");
  return (
    isStatusOnlyChange(row, before) &&
    isAssigned(row) === isAssigned(before) &&
    isTerminal(row) === isTerminal(before) &&
    (!hasHostPorts || getHostPortState(row) === getHostPortState(before))
  );
}

function isStatusOnlyChange(row: Task, before: Task): boolean {
  // The cast is safe because task rows have no other fields.
  const fields = Object.keys({ ...before, ...row }) as (keyof Task)[];
  return fields.every((field) => field === "status" || field === "meta" || row[field] === before[field]);
}

function buildSelfItem(view: IndexedView, node: Node, guard: FaultGuard): SelfItem {
  const cluster = assertPresent(view.cluster(), "the cluster object");
  const { meshPool, dataPathPort, rootMoveMs, encryption } = cluster;
  const { id, slice, dataPathAddress, role } = node;
  const hostname = getHostname(node);
  const wantedRole = guard.make(node, () => node.spec.Role) ?? role;
  const imageLimit = guard.make(node, () => getSetLabel(node.spec.Labels, "skein.image-limit"));
  const logArchiveBytes = getSetLabel(cluster.spec.Labels, "skein.log-archive-size");
  const previewIds = [...view.stacks()].flatMap((stack) => guard.make(stack, () => getPreviewId(stack)) ?? []).sort();
  const translatedTo = guard.make(node, () => getPeerEncryption(node)?.translatedTo);
  // A widespread condition does not count, because a load balancer could be left without any node.
  const hasNoDataPath = guard.make(node, () =>
    getConditions(node).some(({ kind, state }) => kind === "no-data-path" && state === "active"),
  );
  return {
    kind: "self",
    nodeId: id,
    hostname,
    slice,
    dataPathAddress,
    meshPool,
    dataPathPort,
    wantedRole,
    ...(guard.make(node, () => node.spec.Availability) === "drain" && { isDrained: true }),
    ...(hasNoDataPath && { hasNoDataPath }),
    ...(encryption && { encryption: { ...encryption, ...(translatedTo !== undefined && { translatedTo }) } }),
    ...(imageLimit !== undefined && { imageLimit }),
    ...(logArchiveBytes !== undefined && { logArchiveBytes }),
    ...(previewIds.length > 0 && { previewIds }),
    ...guard.make(node, () => buildUsedVolumes(view, id)),
    hasImageStore: true,
    ...(rootMoveMs !== undefined && { trust: { roots: getTrustedRoots(cluster), spreadMs: rootMoveMs } }),
  };
}

function buildTaskItem(task: Task, registryAuth: string | undefined): TaskItem {
  const { id, serviceId, serviceName, serviceLabels, slot, spec, desiredState, attachments } = task;
  return {
    kind: "task",
    id,
    serviceId,
    serviceName,
    serviceLabels,
    slot,
    spec,
    desiredState,
    attachments,
    gatewayAddress: task.gatewayAddress ?? "",
    ports: task.ports,
    ...(isCommand(task) && { isCommand: true }),
    ...(task.role.kind === "run" && { isOneOff: true }),
    ...(task.genericResources === undefined ? {} : { genericResources: task.genericResources }),
    ...(task.volumeStoreId === undefined ? {} : { volumeStoreId: task.volumeStoreId }),
    ...(task.expectedVolumes === undefined ? {} : { expectedVolumes: task.expectedVolumes }),
    ...(registryAuth === undefined ? {} : { registryAuth }),
  };
}

/**
 * Returns one assignment per host-mode port, even if two tasks have the same port. That happens when a new task is
 * being prepared while the old task is still serving. A starting task gets no connections if a ready task has the port.
 */
function buildHostPortItems(view: IndexedView, activeTasks: readonly Task[], guard: FaultGuard): readonly PortItem[] {
  const items = activeTasks.flatMap((task) => guard.make(task, () => getHostPorts(view, task)) ?? []);
  const itemsByKey = Map.groupBy(items, getItemKey);
  return [...itemsByKey.values()].flatMap((samePort) => {
    const backends = samePort.flatMap((item) => item.backends);
    const ready = backends.filter(({ taskId }) => view.task(taskId)?.status.state === "running");
    return samePort.slice(0, 1).map((item) => ({ ...item, backends: ready.length > 0 ? ready : backends }));
  });
}

const wildcardSubnets: ReadonlyMap<string, string> = new Map([
  ["0.0.0.0", "0.0.0.0/0"],
  ["::", "::/0"],
]);

function getHostPorts(view: IndexedView, task: Task): readonly PortItem[] {
  const ports = task.ports.filter((port) => port.PublishMode === "host" && (port.PublishedPort ?? 0) > 0);
  return ports.map((port) => ({
    kind: "port",
    protocol: port.Protocol,
    publishedPort: port.PublishedPort ?? 0,
    mode: "host",
    serviceId: task.serviceId,
    ipv6: "relay", // Accept IPv6 connections too, as the userland proxy of `docker run -p` does.
    ...getDirectIpv6(view, view.service(task.serviceId), [task]),
    ...getPublishOptions(view.service(task.serviceId)),
    ...(port.HostIps && { on: port.HostIps.map((address) => wildcardSubnets.get(address) ?? address) }),
    backends: getHostPortState(task) !== undefined ? toBackends(view, task, port.TargetPort) : [],
  }));
}

interface SecretOrConfigRow {
  readonly id: string;
  readonly spec: SecretOrConfigSpec;
}

function buildSecretAndConfigItems(
  view: IndexedView,
  activeTasks: readonly Task[],
  { memory, guard }: BuildContext,
): readonly SecretOrConfigItem[] {
  const collectIds = (ids: (task: Task) => readonly string[] | undefined): readonly string[] => [
    ...new Set(activeTasks.flatMap((task) => guard.make(task, () => ids(task)) ?? [])),
  ];
  const secrets = collectIds((task) => task.spec.ContainerSpec.Secrets?.map(({ SecretID }) => SecretID));
  const configs = collectIds((task) => task.spec.ContainerSpec.Configs?.map(({ ConfigID }) => ConfigID));
  const item = (
    kind: SecretOrConfigItem["kind"],
    row: SecretOrConfigRow | undefined,
  ): readonly SecretOrConfigItem[] => {
    const builtItem = row === undefined ? undefined : guard.make(row, () => memory.payload(kind, row));
    return builtItem === undefined ? [] : [builtItem];
  };
  return [
    ...secrets.flatMap((id) => item("secret", view.get("secret", id))),
    ...configs.flatMap((id) => item("config", view.get("config", id))),
  ];
}
