import { createServer } from "node:net";
import type { Destination } from "../../../model/network/doctor.ts";
import { stripPrefixLength } from "../../../model/shared/ipv4.ts";
import type { SelfItem } from "../../../model/task/assignment.ts";
import { getNodeGateway, getNodeSubnet } from "../../ipam/node-index.ts";
import { planGatewayEndpoint } from "../../links/endpoint.ts";
import { getGatewayMac, linkNames } from "../../links/names.ts";
import { ensureNamespace, removeNamespace } from "../host/namespace.ts";
import { getTaskLinkSysctls, setSysctls } from "../host/sysctl.ts";
import { openBoundSocket, openNamespace, runInNamespace } from "../kernel/ffi.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { openUdpSocket } from "./probes.ts";

/**
 * A network namespace that is attached to the routing mesh in the same way as a task's container. It accepts TCP
 * connections and acknowledges UDP datagrams.
 */
export interface TestEndpoint {
  readonly namespace: string;
  readonly stack: NetworkStack;
  /** The mesh MTU. */
  readonly mtu: number;
}

const endpointId = "doctor";

/**
 * Returns the address of a node's test endpoint. It is the lowest address in the node's mesh subnet, and is never
 * assigned to a task.
 */
export function getTestEndpoint(meshPool: string, slice: number): Destination {
  return { host: stripPrefixLength(getNodeSubnet(meshPool, slice)), port: 7 };
}

export async function openTestEndpoint(
  { host, stateDir }: { readonly host: NetworkStack; readonly stateDir: string },
  { meshPool, slice }: SelfItem,
  cleanup: AsyncDisposableStack,
): Promise<TestEndpoint> {
  const mtu = (await host.links()).find(({ name }) => name === linkNames.mesh)?.mtu;
  if (mtu === undefined) throw new Error(`the interface ${linkNames.mesh} is missing`);
  const namespace = await createAnonymousNamespace(stateDir, cleanup);
  const stack = cleanup.adopt(new NetworkStack(namespace), (opened) => opened.close());
  const { host: address, port } = getTestEndpoint(meshPool, slice);
  const [outer, link, via] = [
    linkNames.gateway(endpointId),
    linkNames.container(endpointId),
    getNodeGateway(meshPool, slice),
  ];
  cleanup.defer(() => host.applyIgnoringMissing([{ do: "deleteLink", link: outer }]));
  await host.change(
    planGatewayEndpoint({ endpointId, address, mtu }, slice).map((change) =>
      change.do === "addVeth" ? { ...change, peer: { ...change.peer, namespace } } : change,
    ),
  );
  setSysctls(getTaskLinkSysctls(outer));
  await stack.change([
    { do: "up", link: "lo" },
    { do: "up", link },
    { do: "addAddress", link, address: `${address}/32` },
    { do: "replaceNeighbour", link, address: via, mac: getGatewayMac(slice) },
    { do: "replaceRoute", to: "default", via, link },
  ]);
  // Errors are ignored here, because the probing node reports the missing response.
  const server = cleanup.adopt(
    createServer((socket) => socket.destroy()),
    (opened) => void opened.close(),
  );
  server.on("error", () => {}).listen({ fd: runInNamespace(namespace, () => openBoundSocket("stream", port)) });
  const datagrams = cleanup.use(openUdpSocket(namespace, port)).on("error", () => {});
  datagrams.on("message", (_, from) => {
    if (from.port !== 0 && from.port !== port) datagrams.send("ok", from.port, from.address);
  });
  return { namespace, stack, mtu };
}

/**
 * Creates a network namespace that only this process holds open. If the process is killed, the kernel therefore removes
 * the namespace and its interfaces.
 */
async function createAnonymousNamespace(directory: string, cleanup: AsyncDisposableStack): Promise<string> {
  const path = await ensureNamespace(directory, endpointId);
  try {
    return `/proc/self/fd/${cleanup.adopt(openNamespace(path), (file) => file.close()).descriptor}`;
  } finally {
    await removeNamespace(path);
  }
}
