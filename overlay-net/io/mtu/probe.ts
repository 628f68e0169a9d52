import { randomInt } from "node:crypto";
import { wait } from "../../../base/io/wait.ts";
import { isMeshEncrypted } from "../../../model/network/encryption.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import { getVxlanInnerMtu } from "../../desired-state.ts";
import { linkNames } from "../../links/names.ts";
import { getProbeAddress } from "../../mesh/liveness.ts";
import { searchPathMtu } from "../../mtu/discovery.ts";
import { encodeProbe, parseProbeResponse } from "../../mtu/probe.ts";
import { getVxlanEndpoint, getVxlanSource, type VxlanSender } from "../../wireguard/tunnel.ts";
import { closeAsync, closeSocket, receive, runInNamespace } from "../kernel/ffi.ts";
import { openCaptureSocket, openDontFragmentSocket, sendDatagram } from "../kernel/probe-sockets.ts";

export interface ProbeRequest {
  readonly self: VxlanSender;
  readonly peers: readonly PeerItem[];
  /** The MTU of this node's interface. */
  readonly interfaceMtu: number;
  /**
   * The previously measured path MTUs, by node index. If a path is unchanged, a single burst of probes confirms its
   * MTU.
   */
  readonly before?: ReadonlyMap<number, number>;
  /** The node's network namespace. Defaults to this process's namespace. */
  readonly namespace?: string;
  /** The WireGuard namespace. In an encrypted swarm, probes get responses only if this is set. */
  readonly tunnel?: string | undefined;
}

/**
 * WireGuard overhead: the IPv4, UDP and WireGuard headers. Because of padding, the measured MTU can be up to 15 bytes
 * too low.
 */
const wireguardOverheadBytes = 60;
/** The delays between checks for responses to a burst of probes. They add up to about half a second. */
const pollDelaysMs = [10, 20, 40, 80, 160, 200] as const;

/**
 * Measures the path MTU to each peer that responds. The result is keyed by node index. Rejects if this node has no mesh
 * yet.
 */
export async function probePathMtus(request: ProbeRequest, signal: AbortSignal): Promise<ReadonlyMap<number, number>> {
  const responses = new ProbeResponses(request);
  const found = new Map<number, number>();
  const searches = request.peers.map(async (peer) => {
    const mtu = await measurePathMtu(peer, request, responses, signal);
    if (mtu !== undefined) found.set(peer.slice, mtu);
  });
  await Promise.allSettled(searches); // All searches must finish before the socket is closed.
  await responses.close();
  await Promise.all(searches);
  return found;
}

async function measurePathMtu(
  peer: PeerItem,
  request: ProbeRequest,
  responses: ProbeResponses,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { self, interfaceMtu, before, namespace, tunnel } = request;
  const isEncrypted = tunnel !== undefined && isMeshEncrypted(self);
  const { slice } = peer;
  // Use one socket per peer. Packets to a dead peer stay in the send buffer, so they could fill the buffer of a shared
  // socket.
  const socket = runInNamespace(isEncrypted ? tunnel : namespace, () =>
    openDontFragmentSocket(getVxlanSource(self, isEncrypted)),
  );
  try {
    const bursts = searchPathMtu(interfaceMtu, before?.get(slice));
    let burst = bursts.next();
    while (burst.done !== true) {
      for (const size of burst.value) {
        const innerSize = getVxlanInnerMtu(size, self) - (isEncrypted ? wireguardOverheadBytes : 0);
        const packet = encodeProbe(self, { slice, size, nonce: responses.nonce }, innerSize);
        sendDatagram(socket, packet, getVxlanEndpoint(peer, isEncrypted), self.dataPathPort);
      }
      burst = bursts.next(await responses.collect(slice, Math.min(...burst.value), signal));
    }
    return burst.value;
  } finally {
    closeSocket(socket);
  }
}

/** Collects the responses to MTU probes. Each response is a TCP reset that is sent over the mesh. */
class ProbeResponses {
  readonly nonce = randomInt(2 ** 31);
  readonly #socket: number;
  readonly #buffer = new Uint8Array(64);
  readonly #sizes: ReadonlyMap<number, number[]>;

  constructor({ self, peers, namespace }: ProbeRequest) {
    this.#sizes = new Map(peers.map(({ slice }) => [slice, []]));
    this.#socket = runInNamespace(namespace, () =>
      openCaptureSocket(linkNames.mesh, getProbeAddress(self.meshPool, self.slice)),
    );
  }

  /**
   * Returns the probe sizes that a peer has acknowledged since the last call. Waits until `last` is acknowledged or the
   * timeout expires.
   */
  async collect(slice: number, last: number, signal: AbortSignal): Promise<readonly number[]> {
    const sizes = this.#sizes.get(slice) ?? [];
    for (const delayMs of pollDelaysMs) {
      await wait(delayMs, signal);
      this.#read();
      if (sizes.includes(last)) break;
    }
    return sizes.splice(0);
  }

  close(): Promise<void> {
    return closeAsync(this.#socket);
  }

  #read(): void {
    for (;;) {
      const packet = receive(this.#socket, this.#buffer);
      if (packet === undefined || packet === "lost") return;
      const probe = parseProbeResponse(packet);
      if (probe?.nonce === this.nonce) this.#sizes.get(probe.slice)?.push(probe.size);
    }
  }
}
