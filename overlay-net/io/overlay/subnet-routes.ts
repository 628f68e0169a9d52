import { deriveMac } from "../../../model/shared/ipv4.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { linkNames } from "../../links/names.ts";
import { minContainersForRouting, planContainerRoutes } from "../../links/subnet-routes.ts";
import type { AttachmentStore, OverlayRecord } from "../driver/attachment-store.ts";
import { isNamespace } from "../host/namespace.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import type { Overlay } from "./overlay.ts";

export interface SubnetRoutesOptions {
  readonly store: AttachmentStore;
  getOverlay(network: OverlayRecord): Pick<Overlay, "enableRouting">;
  log(message: string, error?: unknown): void;
}

/**
 * On large overlay networks, routes container traffic through the local bridge to keep the ARP table small. A container
 * keeps these routes even if the network later shrinks.
 */
export class SubnetRoutes {
  readonly #options: SubnetRoutesOptions;
  /** The running and finished attempts to add routes, keyed by endpoint id. */
  readonly #attempts = new Map<string, { readonly sandbox: string; readonly done: Promise<void> }>();

  constructor(options: SubnetRoutesOptions) {
    this.#options = options;
  }

  /**
   * Adds the missing routes in all containers, or only in the namespace `onlySandbox`. Never rejects, because
   * containers can still reach each other through ARP if the routes are missing.
   */
  async apply(desired: Pick<DesiredDataPlane, "networks">, onlySandbox?: string): Promise<void> {
    const { store } = this.#options;
    for (const [id, { sandbox }] of this.#attempts)
      if (store.endpoint(id)?.sandbox !== sandbox) this.#attempts.delete(id);
    const runningEndpoints = [...store.endpoints].filter(([, { sandbox }]) => sandbox !== undefined);
    for (const [networkId, endpoints] of Map.groupBy(runningEndpoints, ([, { network }]) => network)) {
      const network = store.network(networkId);
      if (network?.kind !== "overlay") continue;
      const remotes = desired.networks.get(network.network)?.remotes.length ?? 0;
      if (endpoints.length + remotes < minContainersForRouting) continue;
      for (const [id] of endpoints.filter(([, { sandbox }]) => (onlySandbox ?? sandbox) === sandbox))
        await this.#route(id, network);
    }
  }

  async #route(id: string, network: OverlayRecord): Promise<void> {
    const { sandbox, address = "" } = this.#options.store.endpoint(id) ?? {};
    if (sandbox === undefined) return;
    const attempt = this.#attempts.get(id) ?? {
      sandbox,
      done: this.#addRoutes({ id, sandbox, address }, network).then(
        (isAdded) => void (isAdded || this.#attempts.delete(id)),
        (error: unknown) => {
          if (isNamespace(sandbox))
            this.#options.log(`failed to add subnet routes to the container at ${sandbox}`, error);
        },
      ),
    };
    this.#attempts.set(id, attempt);
    await attempt.done;
  }

  /** Returns false if the engine has not set up the container's interface yet. */
  async #addRoutes(
    { id, sandbox, address }: { readonly id: string; readonly sandbox: string; readonly address: string },
    network: OverlayRecord,
  ): Promise<boolean> {
    const gateways = [network.gateway, ...(network.moreGateways ?? [])];
    if (gateways.includes("") || !isNamespace(sandbox)) return false;
    const stack = new NetworkStack(sandbox);
    try {
      const link = (await stack.links()).find(({ mac }) => mac === deriveMac(address));
      if (link === undefined || !link.isUp || link.name === linkNames.container(id)) return false;
      await this.#options.getOverlay(network).enableRouting(gateways);
      await stack.change(planContainerRoutes(link.name, address, gateways));
      return true;
    } finally {
      // Do not await close(), because it waits for all queued nftables changes. A DNS response may be waiting for this
      // method, and must not be delayed.
      void stack.close();
    }
  }
}
