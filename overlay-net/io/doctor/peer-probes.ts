import { type Destination, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import { getEncryption } from "../../../model/network/encryption.ts";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { getTunnelAddress, getVxlanSource, type VxlanSender } from "../../wireguard/tunnel.ts";
import { getPublishedEndpoint } from "./client-path.ts";
import { checkReachable, connectTo, exchangeDatagram, runProbe } from "./probes.ts";
import { getTestEndpoint, type TestEndpoint } from "./test-endpoint.ts";
import { type ProbeArrivalCheck, sendProbeDatagrams } from "./udp-ports.ts";

/** The combined size of the IPv4 and UDP headers. */
const headerBytes = 28;

export function sendUdpPortProbes(
  self: VxlanSender,
  { nodeId, dataPathAddress }: PeerItem,
): readonly Promise<ProbeResult>[] {
  return getProbePorts(self).map(([purpose, port]) =>
    runProbe({ kind: `send${purpose}`, peer: nodeId, subject: `${port}` }, () =>
      sendProbeDatagrams(getVxlanSource(self, false), { host: dataPathAddress, port }),
    ),
  );
}

export function checkUdpProbeArrivals(
  self: SelfItem,
  peer: PeerItem,
  requireArrival: ProbeArrivalCheck,
): readonly Promise<ProbeResult>[] {
  return getProbePorts(self).map(([purpose, port]) => {
    const from = (purpose === "Encrypted" && peer.wireguard?.translatedTo) || peer.dataPathAddress;
    const sources = [from, ...(peer.sourceAddresses ?? [])];
    return runProbe({ kind: `receive${purpose}`, peer: peer.nodeId, subject: `${port}` }, () =>
      requireArrival(sources, port),
    );
  });
}

function getProbePorts(self: SelfItem): readonly (readonly ["Data" | "Encrypted", number])[] {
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
    await runProbe({ kind: "wireguard", peer: peer.nodeId, subject: `${port}` }, () =>
      checkReachable(getTunnelAddress(peer.slice), namespace),
    ),
  ];
}

/**
 * Connects to the peer's test endpoint in two ways: directly from the host, and from `namespace` as an external client
 * would. Then sends a full-size packet to the endpoint.
 */
export async function probeMesh(
  { meshPool }: SelfItem,
  { nodeId: peer, slice }: PeerItem,
  { mtu, namespace }: Pick<TestEndpoint, "mtu" | "namespace">,
): Promise<readonly ProbeResult[]> {
  const endpoint = getTestEndpoint(meshPool, slice);
  const publishedEndpoint = getPublishedEndpoint(meshPool, slice);
  const connectOverTcpAndUdp = (to: Destination, from?: string): Promise<unknown> =>
    Promise.all([connectTo(to, from), exchangeDatagram(Buffer.alloc(1), { ...to, namespace: from })]);
  const probe = { kind: "mesh", peer, subject: endpoint.host } as const;
  const [direct, forwarded] = await Promise.all([
    runProbe(probe, () => connectOverTcpAndUdp(endpoint)),
    runProbe(probe, () => connectOverTcpAndUdp(publishedEndpoint, namespace)),
  ]);
  const affectsOnlyExternalClients = direct.failure === undefined && forwarded.failure !== undefined;
  const mesh = affectsOnlyExternalClients ? { ...probe, failure: probeFailures.clientsOnly } : direct;
  if (mesh.failure !== undefined) return [mesh];
  return [mesh, await runProbe({ kind: "fullPacket", peer, subject: `${mtu}` }, () => probePacketSize(endpoint, mtu))];
}

async function probePacketSize(endpoint: Destination, mtu: number): Promise<void> {
  const canSendPacketOfSize = (bytes: number, withinMs: number): Promise<boolean> =>
    exchangeDatagram(Buffer.alloc(bytes - headerBytes), { ...endpoint, withinMs }).then(
      () => true,
      () => false,
    );
  if (await canSendPacketOfSize(mtu, 2_000)) return;
  let [passed, lost] = [headerBytes + 1, mtu + 1];
  while (lost - passed > 1) {
    const bytes = (passed + lost) >>> 1;
    if (await canSendPacketOfSize(bytes, 700)) passed = bytes;
    else lost = bytes;
  }
  // A full-size packet may get through only on a retry, after the kernel has learned the path MTU from the first
  // packet. This is acceptable, because a task's traffic would behave the same way.
  if (passed < mtu) throw new Error(`only packets of up to ${passed} bytes arrive`);
}
