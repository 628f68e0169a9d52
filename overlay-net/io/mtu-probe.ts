import { randomInt } from "node:crypto";
import { wait } from "../../base/io/wait.ts";
import { isMeshEncrypted } from "../../model/network/encryption.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import { innerMtu } from "../desired.ts";
import { linkNames } from "../link-name.ts";
import { answeredProbe, probePacket } from "../mtu-probe.ts";
import { searchMtu } from "../path-mtu.ts";
import { unusedAddress } from "../reachability.ts";
import { type VxlanSender, vxlanEnd, vxlanSource } from "../wireguard.ts";
import { closeLater, closeSocket, inside, receive } from "./kernel/foreign.ts";
import { captureSocket, sendDatagram, unfragmentedSocket } from "./kernel/probe-sockets.ts";

export interface ProbeRequest {
  readonly self: VxlanSender;
  readonly peers: readonly PeerItem[];
  /** The MTU of this node's interface. */
  readonly most: number;
  /** Earlier results by slice. One that still holds takes a single burst. */
  readonly before?: ReadonlyMap<number, number>;
  /** The node's network namespace; this process's own if absent. */
  readonly namespace?: string;
  /** WireGuard's namespace. Without it, the nodes of an encrypted swarm do not answer. */
  readonly tunnel?: string | undefined;
}

/** What an encrypted packet has more than a plain one: an IPv4 header, UDP's and WireGuard's. Its padding makes results up to 15 too small. */
const wireguardBytes = 60;
/** The pauses in which a burst is waited for; about half a second in all. */
const pausesMs = [10, 20, 40, 80, 160, 200] as const;

/** The path MTU to each peer that answers, by its slice. Rejects while this node has no mesh. */
export async function probePathMtus(request: ProbeRequest, signal: AbortSignal): Promise<ReadonlyMap<number, number>> {
  const answers = new Answers(request);
  const found = new Map<number, number>();
  const searches = request.peers.map(async (peer) => {
    const mtu = await search(peer, request, answers, signal);
    if (mtu !== undefined) found.set(peer.slice, mtu);
  });
  await Promise.allSettled(searches); // None may read from a closed socket.
  await answers.close();
  await Promise.all(searches);
  return found;
}

async function search(
  peer: PeerItem,
  request: ProbeRequest,
  answers: Answers,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { self, most, before, namespace, tunnel } = request;
  const isEncrypted = tunnel !== undefined && isMeshEncrypted(self);
  const { slice } = peer;
  // One for each peer, because packets to a dead one stay in the socket's buffer.
  const socket = inside(isEncrypted ? tunnel : namespace, () => unfragmentedSocket(vxlanSource(self, isEncrypted)));
  try {
    const bursts = searchMtu(most, before?.get(slice));
    let burst = bursts.next();
    while (burst.done !== true) {
      for (const size of burst.value) {
        const innerSize = innerMtu(size, self) - (isEncrypted ? wireguardBytes : 0);
        const packet = probePacket(self, { slice, size, nonce: answers.nonce }, innerSize);
        sendDatagram(socket, packet, vxlanEnd(peer, isEncrypted), self.dataPathPort);
      }
      burst = bursts.next(await answers.take(slice, Math.min(...burst.value), signal));
    }
    return burst.value;
  } finally {
    closeSocket(socket);
  }
}

/** The resets that come back over the mesh. */
class Answers {
  readonly nonce = randomInt(2 ** 31);
  readonly #socket: number;
  readonly #buffer = new Uint8Array(64);
  readonly #sizes: ReadonlyMap<number, number[]>;

  constructor({ self, peers, namespace }: ProbeRequest) {
    this.#sizes = new Map(peers.map(({ slice }) => [slice, []]));
    this.#socket = inside(namespace, () => captureSocket(linkNames.mesh, unusedAddress(self.meshPool, self.slice)));
  }

  /** The sizes that a peer has answered since the last call, as soon as `last` is among them or the time is up. */
  async take(slice: number, last: number, signal: AbortSignal): Promise<readonly number[]> {
    const sizes = this.#sizes.get(slice) ?? [];
    for (const pause of pausesMs) {
      await wait(pause, signal);
      this.#read();
      if (sizes.includes(last)) break;
    }
    return sizes.splice(0);
  }

  close(): Promise<void> {
    return closeLater(this.#socket);
  }

  #read(): void {
    for (;;) {
      const packet = receive(this.#socket, this.#buffer);
      if (packet === undefined || packet === "lost") return;
      const probe = answeredProbe(packet);
      if (probe?.nonce === this.nonce) this.#sizes.get(probe.slice)?.push(probe.size);
    }
  }
}
