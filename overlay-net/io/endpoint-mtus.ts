import type { SelfItem } from "../../model/task/assignment.ts";
import { type Desired, innerMtu } from "../desired.ts";
import { mtuForIpv6 } from "../dual-stack.ts";
import { linkNames } from "../link-name.ts";
import type { Link } from "../netlink/observed.ts";
import { meshMtu, overlayMtu } from "../wireguard.ts";
import type { AttachmentStore, NetworkRecord } from "./attachment-store.ts";
import { NetworkStack } from "./kernel/network-stack.ts";
import { isNamespace } from "./namespace.ts";
import type { Overlays } from "./overlays.ts";
import { setSysctls, taskLinkSettings } from "./sysctl.ts";
import type { Underlay } from "./underlay.ts";

/** A container's pair of interfaces, and the MTU that it should have. */
interface SizedEndpoint {
  readonly id: string;
  readonly mtu: number;
  /** The container's namespace; undefined until it joins. */
  readonly sandbox: string | undefined;
  /** The overlay's namespace; undefined for a gateway endpoint, whose outer end is on the host. */
  readonly overlay: string | undefined;
}

/** Gives the interfaces of running containers the MTU that their networks have now. */
export class EndpointMtus {
  readonly #store: AttachmentStore;
  readonly #overlays: Overlays;
  readonly #underlay: Underlay;
  /** The MTU that each endpoint is known to have. */
  readonly #known = new Map<string, number>();
  /** The state in which all endpoints were last found to be right. */
  #checked: Desired | undefined;

  constructor(store: AttachmentStore, overlays: Overlays, underlay: Underlay) {
    this.#store = store;
    this.#overlays = overlays;
    this.#underlay = underlay;
  }

  /** The MTU of interfaces on that network. */
  of(network: NetworkRecord, self: SelfItem, pathMtu = this.#underlay.mtuOf(self.dataPathAddress)): number {
    const inner = innerMtu(pathMtu, self);
    if (network.kind === "gateway") return meshMtu(self, inner);
    return network.mtu ?? mtuForIpv6(network, overlayMtu(inner, network.isEncrypted));
  }

  /** The MTU that the caller is about to create an endpoint with. */
  forNew(id: string, network: NetworkRecord, self: SelfItem): number {
    const mtu = this.of(network, self);
    this.#known.set(id, mtu);
    this.#checked = undefined;
    return mtu;
  }

  /** Does nothing while the state is the same, and asks the kernel only about endpoints that are not known to be right. */
  async check(desired: Desired): Promise<void> {
    if (this.#checked === desired) return;
    this.#checked = undefined;
    for (const id of this.#known.keys()) if (!this.#store.endpoints.has(id)) this.#known.delete(id);
    let isComplete = true;
    for (const [overlay, group] of Map.groupBy(this.#outdated(desired.self), (endpoint) => endpoint.overlay)) {
      await within(overlay, async (stack, links) => {
        for (const endpoint of group) {
          if (await resize(endpoint, stack, links)) this.#known.set(endpoint.id, endpoint.mtu);
          else isComplete = false;
        }
      });
    }
    if (isComplete) this.#checked = desired;
  }

  #outdated(self: SelfItem): readonly SizedEndpoint[] {
    const pathMtu = this.#underlay.mtuOf(self.dataPathAddress);
    return [...this.#store.endpoints].flatMap(([id, { network: networkId, sandbox }]) => {
      const network = this.#store.network(networkId);
      if (network === undefined || (sandbox === undefined && !this.#known.has(id))) return [];
      const mtu = this.of(network, self, pathMtu);
      if (this.#known.get(id) === mtu) return [];
      return {
        id,
        mtu,
        sandbox,
        overlay: network.kind === "overlay" ? this.#overlays.get(network.network).path : undefined,
      };
    });
  }
}

/** False while the engine has not yet moved the interface into the container. The outer end comes last, because it stands for both. */
async function resize(
  { id, mtu, sandbox, overlay }: SizedEndpoint,
  outside: NetworkStack,
  links: readonly Link[],
): Promise<boolean> {
  if (sandbox === undefined) return false;
  const link = overlay === undefined ? linkNames.gateway(id) : linkNames.port(id);
  const outer = links.find(({ name }) => name === link);
  if (outer === undefined || outer.mtu === mtu) return true;
  const isDone = await within(sandbox, async (stack, inside) => {
    // Under its first name, the engine is about to rename it.
    const inner = inside.find(
      ({ index, peer, name }) => index === outer.peer && peer === outer.index && name !== linkNames.container(id),
    );
    if (inner !== undefined) await stack.forgo([{ do: "setMtu", link: inner.name, mtu }]);
    return inner !== undefined;
  });
  if (isDone !== true) return false;
  await outside.forgo([{ do: "setMtu", link, mtu }]);
  // An interface that comes from below 1280 gets IPv6 anew, with the default settings.
  if (overlay === undefined) setSysctls(taskLinkSettings(link));
  return true;
}

/** Undefined if the namespace does not exist, yet or any more. */
async function within<Result>(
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
