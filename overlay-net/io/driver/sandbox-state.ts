import type { SandboxState } from "../../../model/network/container-networking.ts";
import { stripPrefixLength } from "../../../model/shared/ipv4.ts";
import { isNamespace } from "../host/namespace.ts";
import { NetworkStack } from "../kernel/network-stack.ts";

/** The routing table in which Linux lists a namespace's own addresses. */
const localTable = 255;

/** Reads the interfaces of a container's network namespace. Undefined if the namespace no longer exists. */
export async function readSandbox(namespace: string): Promise<SandboxState | undefined> {
  const stack = new NetworkStack(namespace);
  try {
    const [links, routes] = [await stack.links(), await stack.routes()];
    const localRoutes = routes.filter(({ table }) => table === localTable);
    return {
      interfaces: links.map(({ name, kind, index, isUp, hasCarrier = false }) => {
        const addresses = localRoutes.filter(({ link }) => link === index).map(({ to }) => stripPrefixLength(to));
        return { name, kind, isUp, hasCarrier, addresses };
      }),
      hasDefaultRoute: routes.some(({ to }) => to === "default"),
    };
  } catch (error) {
    if (isNamespace(namespace)) throw error;
    return undefined;
  } finally {
    await stack.close();
  }
}
