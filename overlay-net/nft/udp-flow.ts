import { contains, parseAddress, parseSubnet } from "../../model/shared/ipv4.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { isIpv6MeshAddress } from "../ipam/dual-stack.ts";
import { getMeshSubnets } from "./host-rules.ts";
import type { VirtualService } from "./vip-rules.ts";

/**
 * A group of UDP flows with the same NAT mapping. NAT rules are evaluated only for the first packet of a flow, and a
 * UDP flow never expires while its client keeps sending. A flow therefore keeps its original mapping until its
 * conntrack entry is deleted. The mapping may point to a backend that has been removed, or to no backend at all.
 */
export interface UdpFlow {
  /** The address that clients send to. */
  readonly address: string;
  readonly port: number;
  /** The reply source address. It equals `address` if there is no NAT. */
  readonly backend: string;
  readonly backendPort: number;
}

/**
 * Returns a predicate that matches stale UDP flows on the host. A flow is stale if its backend was removed, or if it
 * started when no backend was ready.
 */
export function createStaleHostFlowFilter(
  desired: Pick<DesiredDataPlane, "self" | "peers" | "ports">,
  hostAddresses: ReadonlySet<string>,
): (flow: UdpFlow) => boolean {
  const mesh = getMeshSubnets(desired).map(parseSubnet);
  return createStaleFlowPredicate(desired.ports, hostAddresses, (backend) =>
    mesh.some((subnet) => contains(subnet, parseAddress(backend))),
  );
}

/** The IPv6 version of `createStaleHostFlowFilter`. The ports' backends must have IPv6 addresses. */
export function createStaleHostFlowFilter6(
  ports: DesiredDataPlane["ports"],
  hostAddresses: ReadonlySet<string>,
): (flow: UdpFlow) => boolean {
  return createStaleFlowPredicate(ports, hostAddresses, isIpv6MeshAddress);
}

function createStaleFlowPredicate(
  ports: DesiredDataPlane["ports"],
  hostAddresses: ReadonlySet<string>,
  isMesh: (address: string) => boolean,
): (flow: UdpFlow) => boolean {
  const servedPorts = ports.filter(({ protocol, backends }) => protocol === "udp" && backends.length > 0);
  const backendsByKey = new Map(
    servedPorts.map((port) => [
      port.publishedPort,
      new Set(port.backends.map((target) => `${target.address}:${target.port}`)),
    ]),
  );
  return ({ address, port, backend, backendPort }) => {
    const backends = backendsByKey.get(port);
    if (backend === address) return backends !== undefined && hostAddresses.has(address);
    if (backends?.has(`${backend}:${backendPort}`)) return false;
    // Ignore a flow that is NATed to an address outside the mesh. Such a flow belongs to other software, such as
    // Docker's own port publishing.
    return isMesh(backend);
  };
}

/**
 * Returns a predicate that matches stale UDP flows in a container. A flow is stale if its backend was removed from the
 * virtual IP.
 */
export function createStaleContainerFlowFilter(
  services: readonly VirtualService[],
): (flow: Pick<UdpFlow, "address" | "backend">) => boolean {
  const backendsByKey = new Map(
    services.map(({ address, backends }) => [address, new Set(backends.map((backend) => backend.address))]),
  );
  return ({ address, backend }) => backendsByKey.get(address)?.has(backend) === false;
}

/** Whether the change to a container's services removes any backend. If so, existing UDP flows may be stale. */
export function removesBackend(before: readonly VirtualService[], after: readonly VirtualService[]): boolean {
  const isStale = createStaleContainerFlowFilter(after);
  return before.some(({ address, backends }) =>
    backends.some((backend) => isStale({ address, backend: backend.address })),
  );
}

/**
 * Returns whether the change only adds backends to services that already have backends. Such a change can be delayed,
 * because the existing backends serve clients in the meantime.
 */
export function onlyAddsBackends(before: readonly VirtualService[], after: readonly VirtualService[]): boolean {
  if (removesBackend(before, after)) return false;
  const servicesByAddress = new Map(before.map((service) => [service.address, service]));
  return (
    before.length === after.length &&
    after.every(({ address, backends, isSticky, isUnresponsive, isSecondary }) => {
      const previous = servicesByAddress.get(address);
      if (previous === undefined || previous.isSticky !== isSticky) return false;
      if (previous.isUnresponsive !== isUnresponsive || previous.isSecondary !== isSecondary) return false;
      return previous.backends.length > 0 || backends.length === 0;
    })
  );
}
