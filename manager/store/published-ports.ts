import type { Cluster } from "../../model/cluster/cluster.ts";
import { proxyPorts } from "../../model/http/claims.ts";
import { takePortsLabel } from "../../model/labels/service.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getEncryption } from "../../model/network/encryption.ts";
import { getHostname, isListening } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { PortConfig, ServiceSpec } from "../../model/service/spec.ts";
import { invalid, SkeinError } from "../../model/shared/error.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import { findPendingTakeover } from "../../model/stack/compose-takeover.ts";
import { findPreview } from "../../model/stack/preview.ts";
import { portKey } from "./index.ts";
import type { IndexedView } from "./reads.ts";
import { getRoutes, hasRoutes } from "./routes.ts";

/** Throws if a port that the spec publishes is used by another service, by the cluster itself or by a host process. */
export function requireFreePorts(view: IndexedView, spec: ServiceSpec, own: Service | undefined): void {
  const ports = spec.EndpointSpec?.Ports ?? [];
  if (ports.some((port) => port.PublishMode === "ingress") && !view.has("network", "ingress", "yes")) {
    throw new SkeinError("PRECONDITION", {
      reason: "service needs ingress network, but no ingress network is present",
    });
  }
  const published = ports.filter((port) => (port.PublishedPort ?? 0) > 0);
  reserveProxyPorts(view, spec, own);
  // Skip ports that the service already publishes, because the process that listens on such a port may belong to the
  // service itself.
  const currentPortKeys = new Set(own && getRequestedService(own).spec.EndpointSpec?.Ports?.map(portKey));
  const newPorts = published.filter((port) => !currentPortKeys.has(portKey(port)));
  const nodes = newPorts.length === 0 ? [] : [...view.nodes()];
  // The containers of a Compose project stop before the services that replace them are created.
  const takeover = newPorts.length === 0 ? undefined : findPendingTakeover(view, spec);
  const handedOver = new Set(takeover?.project.containers.flatMap((container) => container.ports));
  for (const port of newPorts) {
    const others = nodes.filter(({ id }) => id !== takeover?.nodeId || !handedOver.has(port.PublishedPort ?? 0));
    rejectClusterPort(port, nodes, view.cluster());
    if (spec.Labels[takePortsLabel] !== "true") rejectHostListeners(port, others);
  }
  const [shared] = listSharedPorts(view, spec, own?.id);
  if (shared === undefined) return;
  const { port, other } = shared;
  const description = isIngressPort(other, port) ? "as an ingress port" : "as a host-published port";
  throw invalid(
    `port '${port.PublishedPort}' is already in use by service '${other.spec.Name}' (${other.id}) ${description}`,
  );
}

/**
 * Lists the spec's ports that another service publishes. Services may share a port only in host mode, because the
 * scheduler then places their tasks on different nodes.
 */
export function listSharedPorts(
  view: IndexedView,
  spec: ServiceSpec,
  ownId: ServiceId | undefined,
): readonly { readonly port: PortConfig; readonly other: Service }[] {
  return (spec.EndpointSpec?.Ports ?? [])
    .filter((port) => (port.PublishedPort ?? 0) > 0)
    .flatMap((port) =>
      view
        .find("service", port.PublishMode === "host" ? "ingressPort" : "port", portKey(port))
        .filter((other) => other.id !== ownId && !yieldsPorts(view, other))
        .filter((other) => port.PublishMode !== "host" || isIngressPort(other, port))
        .map((other) => ({ port, other })),
    );
}

/** A preview chooses no port numbers, so it gets another port when a service asks for its port. */
export function yieldsPorts(view: IndexedView, { spec }: Service): boolean {
  return findPreview(view, spec.Labels) !== undefined;
}

/**
 * Whether a port such as "udp/30000" is unavailable for automatic assignment. A port is unavailable if a service
 * publishes it or the overlay tunnels use it.
 */
export function isPortTaken(view: IndexedView, key: string): boolean {
  return view.has("service", "port", key) || isTunnelPort(view, key);
}

export function isTunnelPort(view: IndexedView, key: string): boolean {
  return getTunnelPorts(view.cluster()).some((port) => key === `udp/${port}`);
}

/**
 * Whether a port such as "tcp/80" is reserved for the proxy. The proxy's ports are reserved while any HTTP route
 * exists.
 */
export function isProxyPort(view: IndexedView, key: string): boolean {
  return proxyPortKeys.includes(key) && hasRoutes(view);
}

const proxyPortKeys: readonly string[] = Object.values(proxyPorts).map((port) => `tcp/${port}`);

/**
 * Throws if HTTP routes and a published port would both need one of the proxy's ports. The published port would
 * intercept the proxy's connections.
 */
function reserveProxyPorts(view: IndexedView, spec: ServiceSpec, own: Service | undefined): void {
  const isRouted = getServiceSettings(spec).routes.length > 0;
  const isOwnService = ({ id }: Service): boolean => id === own?.id;
  const port = spec.EndpointSpec?.Ports?.find((candidate) => proxyPortKeys.includes(portKey(candidate)));
  if (port !== undefined && (isRouted || view.has("service", "trait", "routed", isOwnService))) {
    throw invalid(
      `port '${port.PublishedPort}' is reserved for HTTP routes (skein.http.* labels): use a route instead, publish a different port, or remove all routes`,
    );
  }
  if (!isRouted || getRoutes(own).length > 0) return;
  for (const number of Object.values(proxyPorts)) {
    const other = view.find("service", "port", `tcp/${number}`).find((service) => !isOwnService(service));
    if (other === undefined) continue;
    throw invalid(
      `HTTP routes (skein.http.* labels) need port '${number}', which is already in use by service '${other.spec.Name}' (${other.id}): stop publishing that port first`,
    );
  }
}

function getTunnelPorts(cluster: Cluster | undefined): readonly (number | undefined)[] {
  return [cluster?.dataPathPort, getEncryption(cluster)?.port];
}

/**
 * Rejects ports that the cluster itself uses. If such a port were published, the routing mesh would intercept the
 * traffic between nodes, because the mesh runs on every node.
 */
function rejectClusterPort(
  { Protocol, PublishedPort }: PortConfig,
  nodes: readonly Node[],
  cluster: Cluster | undefined,
): void {
  const isClusterPort =
    Protocol === "tcp"
      ? nodes.some(({ manager }) => manager?.address.endsWith(`:${PublishedPort}`))
      : Protocol === "udp" && getTunnelPorts(cluster).includes(PublishedPort);
  if (isClusterPort)
    throw invalid(`port '${PublishedPort}' is reserved for cluster communication: publish a different port`);
}

export class HostListenerError extends SkeinError<"INVALID"> {
  readonly port: number;
  readonly nodeIds: readonly NodeId[];
  constructor(port: number, nodeIds: readonly NodeId[], reason: string) {
    super("INVALID", { reason });
    this.port = port;
    this.nodeIds = nodeIds;
  }
}

/**
 * Rejects ports that host processes listen on. For example, publishing port 22 would block SSH access to all nodes at
 * once.
 */
function rejectHostListeners({ Protocol, PublishMode, PublishedPort = 0 }: PortConfig, nodes: readonly Node[]): void {
  if (Protocol !== "tcp" || PublishMode !== "ingress") return;
  const listening = nodes.filter((node) => isListening(node, PublishedPort));
  const names = listening.map(getHostname);
  if (names.length === 0) return;
  const shown = names.length > 3 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", ");
  throw new HostListenerError(
    PublishedPort,
    listening.map(({ id }) => id),
    `port '${PublishedPort}' is in use by a host process on ${shown}, and that process would stop receiving connections: ` +
      `publish a different port, stop the process, or set the label ${takePortsLabel}=true`,
  );
}

function isIngressPort(service: Service, port: PortConfig): boolean {
  return [...service.endpoint.ports, ...(getRequestedService(service).spec.EndpointSpec?.Ports ?? [])].some(
    (each) => each.PublishMode === "ingress" && (each.PublishedPort ?? 0) > 0 && portKey(each) === portKey(port),
  );
}
