import type { PeerItem, SelfItem } from "../../../model/assignment.ts";
import type { Destination, ProbeResult } from "../../../model/doctor.ts";
import { encryptionOf } from "../../../model/encryption.ts";
import { tunnelAddress } from "../../wireguard.ts";
import { attempt, connectTo, exchange, reach } from "./probes.ts";
import { testEndpointOf } from "./test-endpoint.ts";
import { type RequireArrival, sendMarked } from "./udp-ports.ts";

/** Of IPv4 and UDP. */
const headerBytes = 28;

export function sendToPorts(self: SelfItem, { nodeId, dataPathAddress }: PeerItem): readonly Promise<ProbeResult>[] {
  return portsOf(self).map(([use, port]) =>
    attempt({ kind: `send${use}`, peer: nodeId, subject: `${port}` }, () =>
      sendMarked(self.dataPathAddress, { host: dataPathAddress, port }),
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
    return attempt({ kind: `receive${use}`, peer: peer.nodeId, subject: `${port}` }, () => requireArrival(from, port));
  });
}

function portsOf(self: SelfItem): readonly (readonly ["Data" | "Encrypted", number])[] {
  const port = encryptionOf(self)?.port;
  return [["Data", self.dataPathPort], ...(port === undefined ? [] : [["Encrypted", port] as const])];
}

/** `namespace` is WireGuard's, if this node runs it. */
export async function probeWireguard(
  self: SelfItem,
  peer: PeerItem,
  namespace: string | undefined,
): Promise<readonly ProbeResult[]> {
  const port = encryptionOf(self)?.port;
  if (port === undefined || namespace === undefined || peer.wireguard === undefined) return [];
  return [
    await attempt({ kind: "wireguard", peer: peer.nodeId, subject: `${port}` }, () =>
      reach(tunnelAddress(peer.slice), namespace),
    ),
  ];
}

/** Connects to the peer's test endpoint on the way that published ports take, and sends it a packet of the full size. */
export async function probeMesh(
  { meshPool }: SelfItem,
  { nodeId: peer, slice }: PeerItem,
  mtu: number,
): Promise<readonly ProbeResult[]> {
  const endpoint = testEndpointOf(meshPool, slice);
  const mesh = await attempt({ kind: "mesh", peer, subject: endpoint.host }, () =>
    Promise.all([connectTo(endpoint), exchange(Buffer.alloc(1), endpoint)]),
  );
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
  // The kernel may have learnt the path's MTU from the first packet, as it would from a task's.
  if (passed < mtu) throw new Error(`only those of up to ${passed} arrive`);
}
