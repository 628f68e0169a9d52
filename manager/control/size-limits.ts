import { sum } from "../../base/collections.ts";
import type { Command } from "../../model/cluster/command.ts";
import { parseAutoscale } from "../../model/labels/features/autoscaling.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { PortConfig, ServiceSpec } from "../../model/service/spec.ts";
import { invalid, precondition } from "../../model/shared/error.ts";
import { limits } from "../../model/shared/limit.ts";
import { dynamicPorts } from "../../overlay-net/ipam/published-port.ts";
import type { Draft } from "../store/draft.ts";
import { countJsonBytes, countTextBytes } from "../store/entry-size.ts";
import { getNetworks, portKey } from "../store/index.ts";
import { isPortTaken } from "../store/published-ports.ts";

/**
 * Enforces object size limits (docs/reference/limits.md). Checking the size of the command's own Raft entry is not
 * enough. Later entries may contain the object several times, or together with many other objects. Call this after the
 * command has made its changes.
 */
export function enforceSizeLimits(draft: Draft, command: Command): void {
  if (!checkedCommands.has(command.kind) || (command.kind === "updateService" && command.rollback)) return;
  if ("registryAuth" in command) {
    const bytes = countTextBytes(command.registryAuth);
    if (bytes > limits.specBytesMax) throw tooLargeError("X-Registry-Auth", bytes, limits.specBytesMax);
  }
  for (const { table, id, row } of draft.changes()) {
    if (row === undefined) continue;
    if (table === "service") enforceServiceLimits(draft, row, draft.before(table, id));
    if (table !== "network" && table !== "node" && table !== "cluster") continue;
    const [bytes, stored] = [countJsonBytes(row.spec), countJsonBytes(draft.before(table, id)?.spec)];
    if (newlyExceedsLimit(limits.specBytesMax, bytes, stored))
      throw tooLargeError(
        `${table === "cluster" ? "swarm" : table} spec`,
        bytes,
        limits.specBytesMax,
        "remove labels or options",
      );
  }
}

const checkedCommands: ReadonlySet<Command["kind"]> = new Set([
  "createService",
  "updateService",
  "createNetwork",
  "updateNode",
  "updateCluster",
]);

interface ServiceLimit {
  readonly subject: string;
  readonly maxBytes: number;
  readonly fix: string;
  measure(spec: ServiceSpec, draft: Draft): number;
}

const serviceLimits: readonly ServiceLimit[] = [
  {
    subject: "service spec",
    maxBytes: limits.serviceSpecBytesMax,
    fix: "move large values into configs",
    measure: countJsonBytes,
  },
  {
    subject: "total size of the service's secrets and configs",
    maxBytes: limits.serviceSecretBytesMax,
    fix: "put large files into the image or a volume",
    measure: measureSecretsAndConfigs,
  },
  {
    subject: "total size of the service's networks",
    maxBytes: limits.serviceNetworkBytesMax,
    fix: "use fewer networks, or networks with fewer labels",
    measure: (spec, draft) =>
      sum(getNetworks({ spec }).map(({ Target }) => countJsonBytes(draft.get("network", Target)))),
  },
  {
    subject: "total size of the ports and network attachments of the service's tasks",
    maxBytes: limits.serviceEndpointBytesMax,
    fix: "use fewer replicas, ports or aliases",
    measure: measureEndpoints,
  },
];

function enforceServiceLimits(draft: Draft, service: Service, stored: Service | undefined): void {
  const { spec } = getRequestedService(service);
  for (const { subject, maxBytes, fix, measure } of serviceLimits) {
    const bytes = measure(spec, draft);
    if (
      bytes > maxBytes &&
      newlyExceedsLimit(maxBytes, bytes, stored === undefined ? 0 : measure(getRequestedService(stored).spec, draft))
    )
      throw tooLargeError(subject, bytes, maxBytes, fix);
  }
  requireDynamicPorts(draft, spec, stored);
}

/**
 * Returns the total size of the service's secrets and configs. Each reference is counted, because a node writes one
 * file per reference, even if several references name the same secret or config.
 */
function measureSecretsAndConfigs({ TaskTemplate }: ServiceSpec, draft: Draft): number {
  const { Secrets = [], Configs = [] } = TaskTemplate.ContainerSpec;
  const rows = [
    ...Secrets.map(({ SecretID }) => draft.get("secret", SecretID)),
    ...Configs.map(({ ConfigID }) => draft.get("config", ConfigID)),
  ];
  return sum(rows.map((row) => Buffer.byteLength(row?.spec.Data ?? "", "base64")));
}

/**
 * Returns the total size of the ports and network attachments of all tasks. The size for one task is multiplied by the
 * number of tasks. Each task stores its own copy, and each port's assignment lists every task.
 */
function measureEndpoints(spec: ServiceSpec, draft: Draft): number {
  const mode = getMode(spec.Mode);
  const bytes = countJsonBytes(spec.EndpointSpec?.Ports) + countJsonBytes(getNetworks({ spec }));
  if (mode.kind === "replicated") return bytes * (parseAutoscale(spec)?.max ?? mode.replicas);
  return bytes * (mode.kind === "replicated-job" ? mode.completions : [...draft.nodes()].length);
}

/** Throws if the dynamic port range has too few free ports. Otherwise a port would silently stay unpublished. */
function requireDynamicPorts(draft: Draft, spec: ServiceSpec, stored: Service | undefined): void {
  const ports = spec.EndpointSpec?.Ports ?? [];
  for (const [protocol, { length: needed }] of Map.groupBy(ports.filter(isDynamic), ({ Protocol }) => Protocol)) {
    const before = ((stored && getRequestedService(stored).spec.EndpointSpec?.Ports) ?? []).filter(
      (port) => isDynamic(port) && port.Protocol === protocol,
    );
    if (needed <= before.length) continue;
    const [named, own] = [new Set(ports.map(portKey)), new Set(stored?.endpoint.ports.map(portKey))];
    let freePortCount = 0;
    for (let port: number = dynamicPorts.first; port <= dynamicPorts.last && freePortCount < needed; port += 1) {
      const key = `${protocol}/${port}`;
      if (!named.has(key) && (own.has(key) || !isPortTaken(draft, key))) freePortCount += 1;
    }
    if (freePortCount >= needed) continue;
    const range = `${dynamicPorts.first}-${dynamicPorts.last}`;
    throw precondition(
      `EndpointSpec.Ports: not enough free ${protocol} ports in ${range} (${needed} needed, ${freePortCount} free): set PublishedPort`,
    );
  }
}

function isDynamic({ PublishedPort = 0 }: PortConfig): boolean {
  return PublishedPort === 0;
}

function tooLargeError(subject: string, bytes: number, maxBytes: number, fix?: string): Error {
  return invalid(
    `${subject} exceeds the limit of ${maxBytes} bytes (${bytes} bytes)${fix === undefined ? "" : `: ${fix}`}`,
  );
}

/** A limit may be newer than a stored object. Such an object can still be changed, for example scaled down or drained. */
function newlyExceedsLimit(maxBytes: number, bytes: number, storedBytes: number): boolean {
  return bytes > maxBytes && storedBytes <= maxBytes;
}
