import type {
  LiveNetwork,
  LiveNode,
  LiveRow,
  LiveSecretOrConfig,
  LiveService,
  LiveTask,
} from "../../../model/api/live.ts";
import { ownerLabel } from "../../../model/cluster/nested-stacks.ts";
import type { TableName, View } from "../../../model/cluster/view.ts";
import { listRouteReferences } from "../../../model/http/claims.ts";
import { getStackName } from "../../../model/image/lookup.ts";
import { parseSchedule } from "../../../model/labels/schedule.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import type { Network } from "../../../model/network/network.ts";
import { formatStatusMessage } from "../../../model/node/condition-message.ts";
import { getHostname } from "../../../model/node/description.ts";
import { type Node, versionLabel } from "../../../model/node/node.ts";
import { getReportedUpdateState, getRequestedService } from "../../../model/release/hold.ts";
import { getCurrentRevision } from "../../../model/service/revision.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import {
  asId,
  type ConfigId,
  type Id,
  type NetworkId,
  type NodeId,
  type SecretId,
  type ServiceId,
  type TaskId,
} from "../../../model/shared/id.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";

/*
 * Converts a table's rows to summaries for cluster-wide lists and maps. The summaries are small, because the dashboard
 * holds all of them in memory.
 */

interface TableSummarizer {
  all(view: View): Generator<LiveRow>;
  /** Returns undefined if the row no longer exists or is hidden. */
  get(view: View, id: string): LiveRow | undefined;
}

function createSummarizer<Row, Kind extends string>(
  all: (view: View) => Iterable<Row>,
  get: (view: View, id: Id<Kind>) => Row | undefined,
  summarize: (row: Row) => LiveRow | undefined,
): TableSummarizer {
  return {
    *all(view) {
      for (const row of all(view)) {
        const summary = summarize(row);
        if (summary !== undefined) yield summary;
      }
    },
    get(view, id) {
      const row = get(view, asId<Kind>(id));
      return row && summarize(row);
    },
  };
}

/** The tables that the dashboard subscribes to, in the order in which they are sent. */
export const summaries = {
  node: createSummarizer(
    (view) => view.nodes(),
    (view, id: NodeId) => view.node(id),
    summarizeNode,
  ),
  network: createSummarizer(
    (view) => view.networks(),
    (view, id: NetworkId) => view.network(id),
    summarizeNetwork,
  ),
  secret: createSummarizer(
    (view) => view.secrets(),
    (view, id: SecretId) => view.secret(id),
    summarizeSecretOrConfig,
  ),
  config: createSummarizer(
    (view) => view.configs(),
    (view, id: ConfigId) => view.config(id),
    summarizeSecretOrConfig,
  ),
  service: createSummarizer(
    (view) => view.services(),
    (view, id: ServiceId) => view.service(id),
    summarizeService,
  ),
  task: createSummarizer(
    (view) => view.tasks(),
    (view, id: TaskId) => view.task(id),
    summarizeTask,
  ),
} as const satisfies { readonly [Table in TableName]?: TableSummarizer };

export type SummaryTable = keyof typeof summaries;

function summarizeNode(node: Node): LiveNode {
  const { id, spec, status, description, manager } = node;
  return {
    id,
    name: getHostname(node),
    role: spec.Role,
    isManager: manager !== undefined,
    ...(manager?.isNonVoter && { isNonVoter: true }),
    availability: spec.Availability,
    state: status.state,
    message: formatStatusMessage(node),
    address: status.address,
    downSince: status.downSince,
    cpus: (description?.nanoCpus ?? 0) / 1e9,
    memory: description?.memoryBytes ?? 0,
    engine: description?.engineVersion ?? "",
    skein: description?.engineLabels[versionLabel] ?? "",
    labels: spec.Labels,
  };
}

function summarizeNetwork({ id, spec, kind, subnet, removedAt }: Network): LiveNetwork | undefined {
  if (removedAt !== undefined || kind === "predefined") return undefined;
  return {
    id,
    name: spec.Name,
    stack: getStackName(spec.Labels),
    subnet,
    isInternal: spec.Internal,
    isIngress: kind === "ingress",
  };
}

function summarizeSecretOrConfig({ id, meta, spec }: Secret | Config): LiveSecretOrConfig {
  const { "skein.version-of": versionOf, [ownerLabel]: owner } = spec.Labels;
  return { id, name: spec.Name, stack: getStackName(spec.Labels), createdAt: meta.createdAt, versionOf, owner };
}

/** Returns undefined for services that are hidden from clients. */
function summarizeService(service: Service): LiveService | undefined {
  const { id, meta, spec, endpoint, updateStatus, removedAt, attachedTo, runs } = getRequestedService(service);
  if (removedAt !== undefined || attachedTo !== undefined) return undefined;
  const { ContainerSpec } = spec.TaskTemplate;
  const mode = getMode(spec.Mode);
  const { routes } = getServiceSettings(spec);
  const routeReferences = listRouteReferences(routes).map(({ kind, name }) => ({
    kind,
    name,
  }));
  return {
    id,
    name: spec.Name,
    stack: getStackName(spec.Labels),
    image: ContainerSpec.Image.replace(/@sha256:.*$/, ""),
    mode: mode.kind,
    replicas: mode.kind === "replicated" ? mode.replicas : undefined,
    isStopped: isStopped(spec),
    isScheduled: runs !== undefined,
    schedule: spec.Labels["skein.schedule"],
    nextRun: parseSchedule(spec.Labels)?.suspend === false ? runs?.due : undefined,
    update: updateStatus && {
      state: getReportedUpdateState(updateStatus),
      message: updateStatus.message,
      at: updateStatus.startedAt,
      hold: updateStatus.hold?.phase,
    },
    ports: endpoint.ports.map(
      ({ PublishedPort, TargetPort, Protocol }) => `${PublishedPort}→${TargetPort}/${Protocol}`,
    ),
    ...(routes.length > 0 && { hasRoutes: true, hosts: [...new Set(routes.flatMap(({ hosts }) => hosts))] }),
    ...(routeReferences.length > 0 && { routeReferences }),
    networks: (spec.TaskTemplate.Networks ?? spec.Networks ?? []).map(({ Target }) => Target),
    secrets: (ContainerSpec.Secrets ?? []).map(({ SecretID }) => SecretID),
    configs: (ContainerSpec.Configs ?? []).map(({ ConfigID }) => ConfigID),
    volumes: (ContainerSpec.Mounts ?? []).flatMap(({ Type, Source }) => (Type === "volume" && Source ? [Source] : [])),
    revision: getCurrentRevision(service).number,
    changedAt: runs === undefined ? meta.updatedAt : getCurrentRevision(service).at,
    updatedAt: meta.updatedAt,
  };
}

/** Returns undefined for tasks that have exited and been replaced. The service page requests those separately. */
function summarizeTask(task: Task): LiveTask | undefined {
  // Also omit tasks that run a release command, because the dashboard would count them as replicas of the service.
  if ((!isDesiredAlive(task) && isTerminal(task)) || isCommand(task)) return undefined;
  const { id, serviceId, slot, nodeId, status, desiredState, away, restart } = task;
  return {
    id,
    service: serviceId,
    slot,
    node: nodeId,
    state: status.state,
    desired: desiredState,
    at: status.timestamp,
    error: status.error ?? restart?.error,
    isAway: away !== undefined,
    ...(status.checks && { isReady: status.checks.ready?.isPassing, isPrimary: status.checks.primary?.isPassing }),
  };
}
