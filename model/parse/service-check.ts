import { validateServiceLabels } from "../labels/registry.ts";
import { parseNodeLossPolicy } from "../labels/service.ts";
import { isJob } from "../service/service.ts";
import type { EndpointSpec, Resources, ServiceMode, ServiceSpec, TaskSpec, UpdateConfig } from "../service/spec.ts";
import { invalid, SkeinError } from "../shared/error.ts";
import { asId } from "../shared/id.ts";
import { expandTemplates } from "../template/expand.ts";
import { validateContainerSpec, validateExpandedSpec } from "./container-check.ts";
import { validateLogDriver } from "./log-driver-check.ts";
import { validateName } from "./name.ts";

/**
 * Throws INVALID for an invalid spec, and 501 for features that Skein does not support. References to networks, secrets
 * and other objects are validated elsewhere.
 */
export function validateServiceSpec(spec: ServiceSpec): void {
  validateName(spec.Name);
  validateServiceLabels(spec.Labels);
  validateTaskSpec(spec.TaskTemplate);
  validateTemplates(spec);
  validateUpdate(spec.UpdateConfig);
  validateUpdate(spec.RollbackConfig);
  validateEndpoint(spec.EndpointSpec ?? {});
  validateMode(spec.Mode);
  const updateOrders = [spec.UpdateConfig?.Order, spec.RollbackConfig?.Order];
  if (parseNodeLossPolicy(spec.Labels).kind === "fence" && updateOrders.includes("start-first")) {
    throw invalid(
      "label skein.on-lost: the value 'fence' does not allow a new task to start before the old task stops, so it conflicts with UpdateConfig.Order start-first",
    );
  }
  if (isJob(spec) && spec.UpdateConfig !== undefined) throw invalid("Jobs may not have an update config");
}

function validateTaskSpec(task: TaskSpec): void {
  validateResourceAmounts("Limits", task.Resources?.Limits, minLimits);
  validateResourceAmounts("Reservations", task.Resources?.Reservations, minReservations);
  if ((task.Resources?.Limits?.Pids ?? 0) < -1) {
    throw invalid("TaskSpec: Resources.Limits.Pids cannot be negative, except for -1 (unlimited)");
  }
  validateSwap(task.Resources ?? {});
  validateGenericResources(task);
  if ((task.RestartPolicy?.Delay ?? 0) < 0) throw invalid("TaskSpec: restart-delay cannot be negative");
  if ((task.RestartPolicy?.Window ?? 0) < 0) throw invalid("TaskSpec: restart-window cannot be negative");
  for (const network of task.Networks ?? []) {
    if (network.Target === "") throw invalid("TaskSpec: Networks.Target must be provided");
  }
  validateLogDriver(task.LogDriver);
  validateContainerSpec(task.ContainerSpec);
}

/** Expands the templates for a dummy task. A template that fails here would fail for every task. */
function validateTemplates(spec: ServiceSpec): void {
  const task = {
    id: asId<"task">("taskid"),
    serviceId: asId<"service">("serviceid"),
    serviceName: spec.Name,
    serviceLabels: spec.Labels,
    slot: 1,
    spec: spec.TaskTemplate,
  };
  const node = { id: asId<"node">("nodeid"), hostname: "hostname", architecture: "architecture", os: "os" };
  validateExpandedSpec(expandTemplates(task, node).ContainerSpec);
}

interface ResourceAmounts {
  readonly NanoCPUs?: number;
  readonly MemoryBytes?: number;
}

const mebibyte = 1024 * 1024;
/** The smallest limits that engines accept for a container. */
const minLimits = { NanoCPUs: 10_000_000, MemoryBytes: 6 * mebibyte };
/**
 * The minimum reservations that Docker Swarm accepts. Reservations are used only by the scheduler, so these values can
 * be lower than the engine's minimum limits.
 */
const minReservations = { NanoCPUs: 1_000_000, MemoryBytes: 4 * mebibyte };

function validateResourceAmounts(
  field: string,
  specified: ResourceAmounts | undefined,
  minimum: Required<ResourceAmounts>,
): void {
  const cpus = specified?.NanoCPUs ?? 0;
  if (cpus !== 0 && cpus < minimum.NanoCPUs) {
    throw invalid(
      `invalid cpu value ${cpus / 1e9}: Must be at least ${minimum.NanoCPUs / 1e9} (Resources.${field}.NanoCPUs)`,
    );
  }
  const memory = specified?.MemoryBytes ?? 0;
  if (memory !== 0 && memory < minimum.MemoryBytes) {
    const text = `Must be at least ${minimum.MemoryBytes / mebibyte}MiB (Resources.${field}.MemoryBytes)`;
    throw invalid(`invalid memory value ${memory}: ${text}`);
  }
}

function validateSwap({ Limits, SwapBytes, MemorySwappiness = -1 }: Resources): void {
  if (SwapBytes !== undefined && (Limits?.MemoryBytes ?? 0) === 0) {
    throw invalid("TaskSpec: Resources.SwapBytes needs Resources.Limits.MemoryBytes");
  }
  if ((SwapBytes ?? 0) < -1) throw invalid("TaskSpec: Resources.SwapBytes cannot be less than -1");
  if (MemorySwappiness < -1 || MemorySwappiness > 100) {
    throw invalid("TaskSpec: Resources.MemorySwappiness must be between -1 and 100");
  }
}

function validateGenericResources(task: TaskSpec): void {
  const names = new Set<string>();
  for (const resource of task.Resources?.Reservations?.GenericResources ?? []) {
    const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } = resource;
    if ((named ?? discrete) === undefined || named?.Kind === "" || discrete?.Kind === "")
      throw invalid("invalid generic resource: Kind must be provided");
    if (named?.Value === "") throw invalid(`invalid generic resource ${named.Kind}: Value must be provided`);
    if (discrete !== undefined && discrete.Value < 0)
      throw invalid(`invalid generic resource ${discrete.Kind}: Value cannot be negative`);
    if (named === undefined) continue;
    const name = `${named.Kind}=${named.Value}`;
    if (names.has(name)) throw invalid(`invalid generic resource ${name}: a named resource cannot be requested twice`);
    names.add(name);
  }
}

function validateUpdate(update: UpdateConfig | undefined): void {
  if ((update?.Delay ?? 0) < 0) throw invalid("TaskSpec: update-delay cannot be negative");
  if ((update?.Monitor ?? 0) < 0) throw invalid("TaskSpec: update-monitor cannot be negative");
  const ratio = update?.MaxFailureRatio ?? 0;
  if (ratio < 0 || ratio > 1) throw invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
}

const maxPort = 65_535;

function validateEndpoint(endpoint: EndpointSpec): void {
  const publishedPorts = new Set<string>();
  for (const port of endpoint.Ports ?? []) {
    if (endpoint.Mode === "dnsrr" && port.PublishMode === "ingress") {
      throw invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    }
    if (port.TargetPort < 1 || port.TargetPort > maxPort) {
      throw invalid(`EndpointSpec: invalid target port ${port.TargetPort}: must be between 1 and ${maxPort}`);
    }
    if (port.PublishedPort === undefined) continue;
    if (port.PublishedPort > maxPort) {
      throw invalid(`EndpointSpec: invalid published port ${port.PublishedPort}: must be between 1 and ${maxPort}`);
    }
    const key = `${port.PublishedPort}/${port.Protocol}`;
    if (publishedPorts.has(key)) throw invalid("EndpointSpec: duplicate published ports provided");
    publishedPorts.add(key);
  }
}

function validateMode(mode: ServiceMode): void {
  const specified = Object.keys(mode).length;
  if (specified === 0) throw invalid("Unrecognized service mode");
  if (specified > 1) throw new SkeinError("BAD_REQUEST", { reason: "must specify only one service mode" });
  if ((mode.ReplicatedJob?.MaxConcurrent ?? 0) < 0) throw invalid("Maximum concurrent jobs must not be negative");
  if ((mode.ReplicatedJob?.TotalCompletions ?? 0) < 0) throw invalid("Total completed jobs must not be negative");
}
