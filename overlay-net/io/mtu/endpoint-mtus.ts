import type { SelfItem } from "../../../model/task/assignment.ts";
import { type DesiredDataPlane, getVxlanInnerMtu } from "../../desired-state.ts";
import { raiseMtuForIpv6 } from "../../ipam/dual-stack.ts";
import { linkNames } from "../../links/names.ts";
import type { Link } from "../../netlink/observed.ts";
import { getMeshMtu, getOverlayMtu, hasTunnelMtu } from "../../wireguard/tunnel.ts";
import type { AttachmentStore, NetworkRecord } from "../driver/attachment-store.ts";
import { isNamespace } from "../host/namespace.ts";
import { getTaskLinkSysctls, setSysctls } from "../host/sysctl.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import type { Overlays } from "../overlay/overlays.ts";
import type { Underlay } from "./underlay.ts";

/** A container's veth pair and its desired MTU. */
interface EndpointWithMtu {
  readonly id: string;
  readonly mtu: number;
  /** The container's network namespace. Undefined until the container joins the network. */
  readonly sandbox: string | undefined;
  /**
   * The overlay's network namespace. Undefined for a gateway endpoint, because that veth pair ends in the host's
   * namespace.
   */
  readonly overlay: string | undefined;
}

/** Updates the interfaces of running containers when the MTU of their network changes. */
export class EndpointMtus {
  readonly #store: AttachmentStore;
  readonly #overlays: Overlays;
  readonly #underlay: Underlay;
  /** The last known MTU of each endpoint. */
  readonly #knownMtus = new Map<string, number>();
  /** The desired state at the time when all endpoint MTUs were last verified. */
  #lastVerifiedState: DesiredDataPlane | undefined;

  constructor(store: AttachmentStore, overlays: Overlays, underlay: Underlay) {
    this.#store = store;
    this.#overlays = overlays;
    this.#underlay = underlay;
  }

  /** Returns the interface MTU for the network. */
  getMtu(network: NetworkRecord, self: SelfItem, pathMtu = this.#underlay.getTunnelMtu(self.dataPathAddress)): number {
    const innerMtu = getVxlanInnerMtu(pathMtu, self);
    if (network.kind === "gateway") return getMeshMtu(self, innerMtu);
    return network.mtu ?? raiseMtuForIpv6(network, getOverlayMtu(innerMtu, hasTunnelMtu(self, network.isEncrypted)));
  }

  /** Returns the MTU for an endpoint that the caller is about to create, and records that MTU. */
  recordNewEndpoint(id: string, network: NetworkRecord, self: SelfItem): number {
    const mtu = this.getMtu(network, self);
    this.#knownMtus.set(id, mtu);
    this.#lastVerifiedState = undefined;
    return mtu;
  }

  /**
   * Updates the endpoints whose MTU is wrong. Does nothing if the desired state is unchanged. Queries the kernel only
   * for endpoints whose MTU may be outdated.
   */
  async check(desired: DesiredDataPlane): Promise<void> {
    if (this.#lastVerifiedState === desired) return;
    this.#lastVerifiedState = undefined;
    for (const id of this.#knownMtus.keys()) if (!this.#store.endpoints.has(id)) this.#knownMtus.delete(id);
    let isComplete = true;
    for (const [overlay, group] of Map.groupBy(
      this.#findOutdatedEndpoints(desired.self),
      (endpoint) => endpoint.overlay,
    )) {
      await runWithNamespaceLinks(overlay, async (stack, links) => {
        for (const endpoint of group) {
          if (await setEndpointMtu(endpoint, stack, links)) this.#knownMtus.set(endpoint.id, endpoint.mtu);
          else isComplete = false;
        }
      });
    }
    if (isComplete) this.#lastVerifiedState = desired;
  }

  #findOutdatedEndpoints(self: SelfItem): readonly EndpointWithMtu[] {
    const pathMtu = this.#underlay.getTunnelMtu(self.dataPathAddress);
    return [...this.#store.endpoints].flatMap(([id, { network: networkId, sandbox }]) => {
      const network = this.#store.network(networkId);
      if (network === undefined || (sandbox === undefined && !this.#knownMtus.has(id))) return [];
      const mtu = this.getMtu(network, self, pathMtu);
      if (this.#knownMtus.get(id) === mtu) return [];
      return {
        id,
        mtu,
        sandbox,
        overlay: network.kind === "overlay" ? this.#overlays.get(network.network).path : undefined,
      };
    });
  }
}

/**
 * Sets the MTU on both ends of an endpoint's veth pair. Returns false if the engine has not moved the interface into
 * the container yet. The end outside the container is changed last, because later checks read only that end. If the
 * update is interrupted, those checks still see the old MTU.
 */
async function setEndpointMtu(
  { id, mtu, sandbox, overlay }: EndpointWithMtu,
  outerStack: NetworkStack,
  links: readonly Link[],
): Promise<boolean> {
  if (sandbox === undefined) return false;
  const link = overlay === undefined ? linkNames.gateway(id) : linkNames.port(id);
  const outerLink = links.find(({ name }) => name === link);
  if (outerLink === undefined || outerLink.mtu === mtu) return true;
  const wasInnerLinkUpdated = await runWithNamespaceLinks(sandbox, async (stack, inside) => {
    // Skips an interface that still has its initial name, because the engine is about to rename it.
    const innerLink = inside.find(
      ({ index, peer, name }) =>
        index === outerLink.peer && peer === outerLink.index && name !== linkNames.container(id),
    );
    if (innerLink !== undefined) await stack.applyIgnoringMissing([{ do: "setMtu", link: innerLink.name, mtu }]);
    return innerLink !== undefined;
  });
  if (wasInnerLinkUpdated !== true) return false;
  await outerStack.applyIgnoringMissing([{ do: "setMtu", link, mtu }]);
  // Apply Skein's sysctls again. When an interface's MTU is raised from below 1280, the kernel re-enables IPv6 on the
  // interface with default settings.
  if (overlay === undefined) setSysctls(getTaskLinkSysctls(link));
  return true;
}

/** Runs the job in the namespace. Returns undefined if the namespace does not exist. */
async function runWithNamespaceLinks<Result>(
  namespace: string | undefined,
  job: (stack: NetworkStack, links: readonly Link[]) => Promise<Result>,
): Promise<Result | undefined> {
  const stack = new NetworkStack(namespace);
  try {
    return await job(stack, await stack.links());
  } catch (error) {
    if (namespace === undefined || isNamespace(namespace)) throw error;
    return undefined;
  } finally {
    await stack.close();
  }
}
