import type { Labels } from "../../model/cluster/meta.ts";
import { getOwner, listOuterStackKeys } from "../../model/cluster/nested-stacks.ts";
import type { Rows, TableName } from "../../model/cluster/view.ts";
import { formatTls, getCoveringWildcard, listRouteReferences } from "../../model/http/claims.ts";
import { isSelectedForIngress } from "../../model/http/ingress-node.ts";
import { getAllHosts, type HttpRoute } from "../../model/http/route.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { isEncrypted } from "../../model/network/encryption.ts";
import type { Node } from "../../model/node/node.ts";
import { hasOlderVersion } from "../../model/node/version.ts";
import { getRequestedService, getServingService, listActiveSpecs } from "../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../model/service/invalid-spec.ts";
import type { Service, TaskConfig } from "../../model/service/service.ts";
import type { PortConfig, TaskSpec } from "../../model/service/spec.ts";
import type { NetworkId } from "../../model/shared/id.ts";
import { holdsAddresses, isAssigned, isLive, type Task, taskStates } from "../../model/task/task.ts";
import { isChosenEmpty, isDeletedCopy, mayBeMounted } from "../../model/volume/copy-state.ts";
import { listSpecMounts, listTaskSources } from "../../model/volume/data-mount.ts";
import { getMissingMark } from "../../model/volume/mark.ts";
import { movesVolumesOnDrain } from "../../model/volume/move-labels.ts";
import { listVolumeRoleKeys } from "../../model/volume/roles.ts";
import { type FeatureTrait, featureIndexes, getFeatureTraits } from "./feature-tables.ts";
import { listPathKeys } from "./path-keys.ts";
import { groupKey, type IndexKeyGetter } from "./table.ts";

/** The secondary indexes of each table. An index maps a row to zero or more keys. */
export const indexes = {
  cluster: {},
  node: {
    slice: (node: Node) => `${node.slice}`,
    /** The block number of the node. Node indexes are grouped into blocks of 256. */
    block: (node: Node) => `${node.slice >>> 8}`,
    ingress: (node: Node) => (isSelectedForIngress(node) ? "selected" : undefined),
    version: (node: Node) => (hasOlderVersion(node.description) ? "older" : undefined),
  },
  service: {
    name: (service: Service) => (service.removedAt === undefined ? nameKey(service.spec.Name) : undefined),
    network: (service: Service) => [
      ...new Set(listActiveSpecs(service).flatMap((spec) => getNetworks({ spec }).map(({ Target }) => Target))),
    ],
    /** Virtual IPs stay reserved until the row is deleted. */
    address: (service: Service) => service.endpoint.virtualIps.map((ip) => addressKey(ip.networkId, ip.address)),
    /**
     * The published ports in both ingress mode and host mode, whether the user or Skein chose them. The ports are
     * released as soon as a user removes the service.
     */
    port: (service: Service) => (service.removedAt === undefined ? publishedPorts(service).map(portKey) : undefined),
    ingressPort: (service: Service) =>
      service.removedAt === undefined
        ? publishedPorts(service).flatMap((port) => (port.PublishMode === "ingress" ? [portKey(port)] : []))
        : undefined,
    trait: getTraits,
    stack: (service: Service) => tolerateInvalidSpec(() => service.spec.Labels[stackLabel], undefined),
    outerStack: indexByOuterStack((labels) => labels[stackLabel]),
    routePath: indexByRoutes((routes) => routes.flatMap(listPathKeys)),
    /** The hosts and wildcards of the service's routes. */
    host: indexByRoutes(listHosts),
    /** The `tls` values of the service's routes, grouped by host. */
    hostTls: indexByRoutes((routes) =>
      routes.flatMap((route) => getAllHosts(route).map((host) => groupKey(host, formatTls(route.tls)))),
    ),
    /** The service's stack, grouped by the hosts and wildcards of its routes. */
    hostStack: indexByRoutes((routes, stack) => listHosts(routes).map((host) => groupKey(host, stack))),
    /** The service's stack, grouped by the wildcard names that would match the hosts of its routes. */
    coveringWildcardStack: indexByRoutes((routes, stack) =>
      listHosts(routes)
        .flatMap((host) => getCoveringWildcard(host) ?? [])
        .map((wildcard) => groupKey(wildcard, stack)),
    ),
    routeReference: indexByRoutes((routes) =>
      listRouteReferences(routes).map(({ kind, name }) => referenceKey(kind, name)),
    ),
    volume: indexBySpec((spec) => [...new Set(listSpecMounts(spec).map(({ name }) => name))]),
    volumeRole: (service: Service) =>
      tolerateInvalidSpec(
        () => (service.removedAt === undefined ? listVolumeRoleKeys(getServingService(service).spec) : undefined),
        undefined,
      ),
    secret: indexBySpec(({ ContainerSpec }) => ContainerSpec.Secrets?.map(({ SecretID }) => SecretID)),
    config: indexBySpec(({ ContainerSpec }) => ContainerSpec.Configs?.map(({ ConfigID }) => ConfigID)),
  },
  task: {
    service: (task: Task) => task.serviceId,
    node: (task: Task) => task.nodeId,
    /**
     * Tasks of standalone containers, by node. The spec is treated as optional, so that a corrupt row cannot prevent an
     * entry from being applied.
     */
    standalone: ({ spec, nodeId }: Partial<Task>) => (spec?.Runtime === "attachment" ? nodeId : undefined),
    /** Interrupted tasks that should run, and whose node is or was down. */
    interrupted: ({ away, desiredState, status }: Partial<Task>) =>
      away !== undefined && desiredState === "running" && status?.isInterrupted === true ? "yes" : undefined,
    /** The unfinished tasks of a replica slot. */
    slot: (task: Task) =>
      task.slot > 0 && taskStates[task.status?.state] <= taskStates.running ? slotKey(task) : undefined,
    /** Tasks that have mounts, by node. */
    withMounts: ({ spec, anonymousVolumes, nodeId }: Partial<Task>) =>
      (spec?.ContainerSpec?.Mounts ?? anonymousVolumes) === undefined ? undefined : nodeId,
    /** Assigned, live tasks, by the sources of their local volumes. */
    volume: (task: Task) =>
      (task.spec?.ContainerSpec?.Mounts ?? task.anonymousVolumes) === undefined
        ? undefined
        : tolerateInvalidSpec(() => (isAssigned(task) && isLive(task) ? listTaskSources(task) : undefined), undefined),
    network: ({ attachments }: Task) =>
      attachments.length === 0 ? undefined : attachments.map(({ networkId }) => networkId),
    address: (task: Task) =>
      task.attachments.length === 0 || !holdsAddresses(task)
        ? undefined
        : task.attachments.map((attachment) => addressKey(attachment.networkId, attachment.address)),
  },
  network: {
    name: (network) => (network.removedAt === undefined ? nameKey(network.spec.Name) : undefined),
    /** Encrypted networks that are not removed, by kind. */
    encrypted: (network) => (isEncrypted(network) && network.removedAt === undefined ? network.kind : undefined),
    ingress: (network) => (network.kind === "ingress" && network.removedAt === undefined ? "yes" : undefined),
    outerStack: indexByOuterStack((labels) => labels[stackLabel]),
    removed: (network) => (network.removedAt === undefined ? undefined : "yes"),
  },
  secret: { name: (secret) => nameKey(secret.spec.Name), outerStack: indexByOuterStack(getOwner) },
  config: { name: (config) => nameKey(config.spec.Name), outerStack: indexByOuterStack(getOwner) },
  volume: {
    name: (volume) => volume.name,
    node: (volume) => volume.nodeId,
    host: (volume) => `${volume.hostname}/${volume.name}`,
    formerStack: (volume) => volume.formerMount?.stack,
    superseded: (volume) => (mayBeMounted(volume) ? undefined : "yes"),
    unmarked: (volume) => (getMissingMark(volume) === undefined ? undefined : "yes"),
    /** Records of volumes that were deleted, or that a user has chosen and a task has yet to create. */
    absent: (volume) => (isDeletedCopy(volume) || isChosenEmpty(volume) ? "yes" : undefined),
  },
  volumeReport: {},
  replica: {
    service: (replica) => replica.serviceId,
    node: (replica) => replica.nodeId,
    switching: (replica) => replica.switch && "yes",
    released: (replica) => (replica.released.length > 0 ? "yes" : undefined),
  },
  ...featureIndexes,
  grant: { credential: (grant) => grant.credential.digest },
  audit: {},
  keyedChange: {},
} as const satisfies { readonly [Table in TableName]: Readonly<Record<string, IndexKeyGetter<Rows[Table]>>> };

/** All tables that this version supports. */
export const tableNames = Object.keys(indexes) as readonly TableName[]; // The cast is safe because `indexes` has exactly one key per table.

export type IndexName<Table extends TableName> = keyof (typeof indexes)[Table] & string;

/** Returns the index key for a name. As in DNS, names are case-insensitive. */
export function nameKey(name: string): string {
  return name.toLowerCase();
}

/** The key of an address on a network, without its prefix length. */
export function addressKey(networkId: NetworkId, address: string): string {
  return `${networkId}/${address.split("/")[0]}`;
}

/** The key of a secret or config that a route names. */
export function referenceKey(kind: "secret" | "config", name: string): string {
  return `${kind}/${nameKey(name)}`;
}

/** The key of a published port. */
export function portKey(port: PortConfig): string {
  return `${port.Protocol}/${port.PublishedPort}`;
}

/** Returns a service's networks, from either the task template or the top level of the spec. */
export function getNetworks(service: { readonly spec: TaskConfig }): NonNullable<TaskConfig["Networks"]> {
  const { TaskTemplate, Networks = [] } = service.spec;
  const templateNetworks = TaskTemplate.Networks ?? [];
  return templateNetworks.length > 0 ? templateNetworks : Networks;
}

function publishedPorts(service: Service): readonly PortConfig[] {
  const requested = getRequestedService(service).spec.EndpointSpec?.Ports ?? [];
  return [...requested, ...service.endpoint.ports].filter((port) => (port.PublishedPort ?? 0) > 0);
}

/**
 * Returns the categories under which a service is indexed. They allow quick lookups of two kinds of service: services
 * that must react to node changes, and services that affect every node.
 */
function getTraits(
  service: Service,
): readonly ("everywhere" | "balanced" | "ingress" | "routed" | "movable" | FeatureTrait | "removed")[] {
  if (service.removedAt !== undefined) return ["removed"];
  const { Global, GlobalJob } = service.spec.Mode;
  const published = service.endpoint.ports.some((port) => port.PublishMode === "ingress");
  return [
    ...(Global === undefined && GlobalJob === undefined ? [] : (["everywhere"] as const)),
    ...(getServiceSettings(service.spec).isAutoRebalanced ? (["balanced"] as const) : []),
    ...getFeatureTraits(service),
    ...(movesVolumesOnDrain(service.spec) ? (["movable"] as const) : []),
    ...(published ? (["ingress"] as const) : []),
    ...(getServiceSettings(service.spec).routes.length > 0 ? (["routed"] as const) : []),
  ];
}

/** Builds an index from the task templates that can still run. */
function indexBySpec(keysOf: (spec: TaskSpec) => readonly string[] | undefined): IndexKeyGetter<Service> {
  const listKeys = (service: Service): readonly string[] => [
    ...new Set(listActiveSpecs(service).flatMap((spec) => keysOf(spec.TaskTemplate) ?? [])),
  ];
  return (service) =>
    tolerateInvalidSpec(() => (service.removedAt === undefined ? listKeys(service) : undefined), undefined);
}

function indexByOuterStack(
  getStack: (labels: Labels) => string | undefined,
): IndexKeyGetter<{ readonly spec: { readonly Labels: Labels } }> {
  return (row) => tolerateInvalidSpec(() => listOuterStackKeys(getStack(row.spec.Labels)), undefined);
}

function indexByRoutes(
  keysOf: (routes: readonly HttpRoute[], stack: string) => readonly string[],
): IndexKeyGetter<Service> {
  return ({ removedAt, spec }) => {
    const { routes } = getServiceSettings(spec);
    return removedAt === undefined && routes.length > 0
      ? [...new Set(keysOf(routes, spec.Labels[stackLabel] ?? ""))]
      : undefined;
  };
}

function listHosts(routes: readonly HttpRoute[]): readonly string[] {
  return [...new Set(routes.flatMap(getAllHosts))];
}

export function slotKey({ serviceId, slot }: Pick<Task, "serviceId" | "slot">): string {
  return `${serviceId}/${slot}`;
}
