import { linkNames } from "../../links/names.ts";
import { listHostLinks } from "../host/links.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import type { Overlays } from "../overlay/overlays.ts";
import type { AttachmentStore } from "./attachment-store.ts";

/**
 * Removes endpoint records that have no interface, and interfaces that have no record. Both cases can occur after a
 * restart: a power loss removes the interfaces, and containers may exit while skeind is not running.
 */
export async function removeStaleEndpoints(
  store: AttachmentStore,
  overlays: Overlays,
  stack: NetworkStack,
): Promise<void> {
  const host = new Set(listHostLinks());
  const ports = new Map(
    await Promise.all(overlays.existing.map(async (id) => [id, await overlays.get(id).linkNames()] as const)),
  );
  for (const [id, endpoint] of store.endpoints) {
    // The container has not joined the network yet, so it has no interface.
    if (endpoint.sandbox === undefined) continue;
    const network = store.network(endpoint.network);
    const hasInterface =
      network?.kind === "overlay"
        ? (ports.get(network.network)?.has(linkNames.port(id)) ?? false)
        : host.has(linkNames.gateway(id));
    if (!hasInterface) store.dropEndpoint(id);
  }
  // Removes only interfaces that are still on the host. An interface inside a container is in use, even if its record
  // was lost.
  const knownLinks = new Set([...store.endpoints.keys()].map(linkNames.container));
  await removeLinks(stack, (link) => link.startsWith(linkNames.container("")) && !knownLinks.has(link));
}

/** Removes the interfaces of all endpoints from the host's namespace. */
export async function removeEndpointLinks(stack: NetworkStack): Promise<void> {
  const prefixes = [linkNames.gateway(""), linkNames.container("")];
  await removeLinks(stack, (link) => prefixes.some((prefix) => link.startsWith(prefix)));
}

async function removeLinks(stack: NetworkStack, isUnwanted: (link: string) => boolean): Promise<void> {
  await stack.applyIgnoringMissing(
    listHostLinks()
      .filter(isUnwanted)
      .map((link) => ({ do: "deleteLink", link })),
  );
}
