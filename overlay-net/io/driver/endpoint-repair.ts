import { planGatewayRoute, planOverlayPort } from "../../links/endpoint.ts";
import { linkNames } from "../../links/names.ts";
import type { KernelChange } from "../../netlink/change.ts";
import { isNamespace } from "../host/namespace.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import type { Overlays } from "../overlay/overlays.ts";
import type { AttachmentStore, EndpointRecord } from "./attachment-store.ts";

/**
 * Changes inside overlay namespaces produce no netlink notifications on the host, so those namespaces are polled at
 * this interval.
 */
const overlayCheckIntervalMs = 5_000;

type Endpoint = readonly [id: string, record: EndpointRecord];

/**
 * Repairs the end of each container's veth pair that is outside the container, on the host or on a bridge. A repair is
 * needed if that interface is down, is detached from its bridge, or has lost its route. A deleted veth pair cannot be
 * repaired, so the worker replaces the task instead.
 */
export class EndpointRepair {
  readonly #store: Pick<AttachmentStore, "endpoints" | "network" | "getOverlayId">;
  readonly #overlays: Pick<Overlays, "get">;
  readonly #host: NetworkStack;
  #isHostVerified = false;
  #overlaysCheckedAt = Number.NEGATIVE_INFINITY;

  constructor(store: AttachmentStore, overlays: Pick<Overlays, "get">, host: NetworkStack) {
    this.#store = store;
    this.#overlays = overlays;
    this.#host = host;
  }

  /** `hasHostChanged` indicates that another process changed the host's links or routes since the last call. */
  async check(hasHostChanged: boolean, now = performance.now()): Promise<void> {
    if (hasHostChanged || !this.#isHostVerified) {
      this.#isHostVerified = false;
      await this.#repairGatewayLinks();
      this.#isHostVerified = true;
    }
    if (now - this.#overlaysCheckedAt < overlayCheckIntervalMs) return;
    this.#overlaysCheckedAt = now;
    const endpointsByOverlay = Map.groupBy(this.#getJoinedEndpoints(), ([, { network }]) =>
      this.#store.getOverlayId(network),
    );
    for (const [overlay, endpoints] of endpointsByOverlay) {
      if (overlay !== undefined) await repairPorts(this.#overlays.get(overlay).path, endpoints);
    }
  }

  /**
   * Returns the endpoints whose interfaces were set up completely. If several endpoints have the same address, returns
   * only the newest. Duplicates occur because a container leaves a stale endpoint behind if it exits while skeind is
   * stopped.
   */
  #getJoinedEndpoints(): readonly Endpoint[] {
    const endpoints = [...this.#store.endpoints];
    const getAddressKey = ({ network, address }: EndpointRecord): string =>
      `${this.#store.getOverlayId(network) ?? "mesh"} ${address}`;
    const owners = new Map<string, string>();
    for (const [id, record] of endpoints) {
      owners.set(getAddressKey(record), id);
      if (record.mesh !== undefined) owners.set(`mesh ${record.mesh}`, id);
    }
    return endpoints.filter(([id, record]) => record.sandbox !== undefined && owners.get(getAddressKey(record)) === id);
  }

  async #repairGatewayLinks(): Promise<void> {
    const endpoints = this.#getJoinedEndpoints().filter(
      ([, { network }]) => this.#store.network(network)?.kind === "gateway",
    );
    if (endpoints.length === 0) return;
    const [links, routes] = [await this.#host.links(), await this.#host.routes()];
    const existingRoutes = new Set(routes.map(({ to, link }) => `${to} ${link}`));
    const changes = endpoints.flatMap(([endpointId, { address }]): readonly KernelChange[] => {
      const link = links.find(({ name }) => name === linkNames.gateway(endpointId));
      // The route check also detects a down interface, because Linux deletes the route when the interface goes down.
      const isIntact = link === undefined || existingRoutes.has(`${address}/32 ${link.index}`);
      return isIntact ? [] : planGatewayRoute({ endpointId, address });
    });
    await this.#host.applyIgnoringMissing(changes);
  }
}

async function repairPorts(namespace: string, endpoints: readonly Endpoint[]): Promise<void> {
  const stack = new NetworkStack(namespace);
  try {
    const links = new Map((await stack.links()).map((link) => [link.name, link]));
    const bridge = links.get(linkNames.bridge);
    if (bridge === undefined) return;
    const changes = endpoints.flatMap(([endpointId, { address }]): readonly KernelChange[] => {
      const port = links.get(linkNames.port(endpointId));
      const isIntact = port === undefined || (port.isUp && port.master === bridge.index);
      return isIntact ? [] : planOverlayPort({ endpointId, address });
    });
    await stack.applyIgnoringMissing(changes);
  } catch (error) {
    if (isNamespace(namespace)) throw error;
  } finally {
    await stack.close();
  }
}
