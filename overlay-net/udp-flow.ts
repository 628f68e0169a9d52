import { contains, parseAddress, parseSubnet } from "../base/ip/ipv4.ts";
import type { Desired } from "./desired.ts";
import { isOnMesh6 } from "./dual-stack.ts";
import { meshSubnets } from "./host-rules.ts";
import type { VirtualService } from "./vip-rules.ts";

/**
 * A group of UDP conversations that the kernel translates alike. nft rules decide only about the first packet of a conversation. A UDP
 * conversation does not end while its client keeps sending, so it would stay with a backend that has gone, or with no backend.
 */
export interface UdpFlow {
  /** The address that clients send to. */
  readonly address: string;
  readonly port: number;
  /** The address that answers; the same as `address` if nothing is translated. */
  readonly backend: string;
  readonly backendPort: number;
}

/**
 * Returns whether a flow on the host no longer fits the published ports: its backend has gone, or no backend was ready when it began. `own`
 * contains this machine's addresses.
 */
export function isStaleOnHost(
  desired: Pick<Desired, "self" | "peers" | "ports">,
  own: ReadonlySet<string>,
): (flow: UdpFlow) => boolean {
  const mesh = meshSubnets(desired).map(parseSubnet);
  return isStaleFor(desired.ports, own, (backend) => mesh.some((subnet) => contains(subnet, parseAddress(backend))));
}

/** The same for IPv6, given ports whose backends have IPv6 addresses. */
export function isStaleOnHost6(ports: Desired["ports"], own: ReadonlySet<string>): (flow: UdpFlow) => boolean {
  return isStaleFor(ports, own, isOnMesh6);
}

function isStaleFor(
  ports: Desired["ports"],
  own: ReadonlySet<string>,
  isMesh: (address: string) => boolean,
): (flow: UdpFlow) => boolean {
  const served = ports.filter(({ protocol, backends }) => protocol === "udp" && backends.length > 0);
  const backendsOf = new Map(
    served.map((port) => [port.publishedPort, new Set(port.backends.map((one) => `${one.address}:${one.port}`))]),
  );
  return ({ address, port, backend, backendPort }) => {
    const backends = backendsOf.get(port);
    if (backend === address) return backends !== undefined && own.has(address);
    if (backends?.has(`${backend}:${backendPort}`)) return false;
    // A translation to an address outside the mesh belongs to another program, for example to Docker's own published ports.
    return isMesh(backend);
  };
}

/** Returns whether a flow in a container's namespace leads to a backend that its virtual IP no longer has. */
export function isStaleInContainer(
  services: readonly VirtualService[],
): (flow: Pick<UdpFlow, "address" | "backend">) => boolean {
  const backendsOf = new Map(
    services.map(({ address, backends }) => [address, new Set(backends.map((backend) => backend.address))]),
  );
  return ({ address, backend }) => backendsOf.get(address)?.has(backend) === false;
}

/** Whether a change of a container's services removes a backend, so that flows may be stale. */
export function losesBackend(before: readonly VirtualService[], after: readonly VirtualService[]): boolean {
  const isStale = isStaleInContainer(after);
  return before.some(({ address, backends }) =>
    backends.some((backend) => isStale({ address, backend: backend.address })),
  );
}

/** Whether a container's services are the same but for more backends, and each had some before: whoever calls is served either way. */
export function onlyGains(before: readonly VirtualService[], after: readonly VirtualService[]): boolean {
  if (losesBackend(before, after)) return false;
  const known = new Map(before.map((service) => [service.address, service]));
  return (
    before.length === after.length &&
    after.every(({ address, backends, isSticky }) => {
      const former = known.get(address);
      if (former === undefined || former.isSticky !== isSticky) return false;
      return former.backends.length > 0 || backends.length === 0;
    })
  );
}
