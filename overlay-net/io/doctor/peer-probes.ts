import { type Destination, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import { getEncryption } from "../../../model/network/encryption.ts";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { tunnelAddress, type VxlanSender, vxlanSource } from "../../wireguard.ts";
import { publishedEndpointOf } from "./client-path.ts";
import { attempt, connectTo, exchange, reach } from "./probes.ts";
import { type TestEndpoint, testEndpointOf } from "./test-endpoint.ts";
import { type RequireArrival, sendMarked } from "./udp-ports.ts";

/** The combined size of the IPv4 and UDP headers. */
const headerBytes = 28;

export function sendToPorts(self: VxlanSender, { nodeId, dataPathAddress }: PeerItem): readonly Promise<ProbeResult>[] {
  return portsOf(self).map(([use, port]) =>
    attempt({ kind: `send${use}`, peer: nodeId, subject: `${port}` }, () =>
      sendMarked(vxlanSource(self, false), { host: dataPathAddress, port }),
    ),
  );
}

export function arrivalsFrom(
  self: SelfItem,
  peer: PeerItem,
  requireArrival: RequireArrival,
): readonly Promise<ProbeResult>[] {
  return portsOf(self).map(([use, port]) => {
    const from = (use === "Encrypted" && peer.wireguard?.translatedTo) || peer.dataPathAddress;
    const sources = [from, ...(peer.sourceAddresses ?? [])];
    return attempt({ kind: `receive${use}`, peer: peer.nodeId, subject: `${port}` }, () =>
      requireArrival(sources, port),
    );
  });
}

function portsOf(self: SelfItem): readonly (readonly ["Data" | "Encrypted", number])[] {
  const port = getEncryption(self)?.port;
  return [["Data", self.dataPathPort], ...(port === undefined ? [] : [["Encrypted", port] as const])];
}

/** `namespace` is the WireGuard namespace, if this node runs WireGuard. */
export async function probeWireguard(
  self: SelfItem,
  peer: PeerItem,
  namespace: string | undefined,
): Promise<readonly ProbeResult[]> {
  const port = getEncryption(self)?.port;
  if (port === undefined || namespace === undefined || peer.wireguard === undefined) return [];
  return [
    await attempt({ kind: "wireguard", peer: peer.nodeId, subject: `${port}` }, () =>
      reach(tunnelAddress(peer.slice), namespace),
    ),
  ];
}

/**
 * Connects to the peer's test endpoint from the host and from the client `namespace`, then sends it a full-size packet.
 */
export async function probeMesh(
  { meshPool }: SelfItem,
  { nodeId: peer, slice }: PeerItem,
  { mtu, namespace }: Pick<TestEndpoint, "mtu" | "namespace">,
): Promise<readonly ProbeResult[]> {
  const endpoint = testEndpointOf(meshPool, slice);
  const published = publishedEndpointOf(meshPool, slice);
  const connectBoth = (to: Destination, from?: string): Promise<unknown> =>
    Promise.all([connectTo(to, from), exchange(Buffer.alloc(1), { ...to, namespace: from })]);
  const probe = { kind: "mesh", peer, subject: endpoint.host } as const;
  const [direct, forwarded] = await Promise.all([
    attempt(probe, () => connectBoth(endpoint)),
    attempt(probe, () => connectBoth(published, namespace)),
  ]);
  const isClientsOnly = direct.failure === undefined && forwarded.failure !== undefined;
  const mesh = isClientsOnly ? { ...probe, failure: probeFailures.clientsOnly } : direct;
  if (mesh.failure !== undefined) return [mesh];
  return [mesh, await attempt({ kind: "fullPacket", peer, subject: `${mtu}` }, () => requireSize(endpoint, mtu))];
}

async function requireSize(endpoint: Destination, mtu: number): Promise<void> {
  const passes = (bytes: number, withinMs: number): Promise<boolean> =>
    exchange(Buffer.alloc(bytes - headerBytes), { ...endpoint, withinMs }).then(
      () => true,
      () => false,
    );
  if (await passes(mtu, 2_000)) return;
  let [passed, lost] = [headerBytes + 1, mtu + 1];
  while (lost - passed > 1) {
    const bytes = (passed + lost) >>> 1;
    if (await passes(bytes, 700)) passed = bytes;
    else lost = bytes;
  }
  // The first packet may have taught the kernel the path MTU, as a task's packet would.
  if (passed < mtu) throw new Error(`only packets of up to ${passed} bytes arrive`);
}
