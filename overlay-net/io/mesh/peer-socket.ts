import { parseSubnet } from "../../../model/shared/ipv4.ts";
import type { SelfItem } from "../../../model/task/assignment.ts";
import { getMeshMac, linkNames } from "../../links/names.ts";
import { getProbeAddress } from "../../mesh/liveness.ts";
import type { PacketAddresses } from "../../mesh/packet.ts";
import { maxPeerMessageBytes, type PeerMessage, parsePeerMessage } from "../../mesh/peer-message.ts";
import { encodeAddress, encodeMac } from "../../netlink/address.ts";
import { checkResult, closeAsync, libc, receive } from "../kernel/ffi.ts";
import { encodeLinkAddress, enlargeBuffers, openCaptureSocket } from "../kernel/probe-sockets.ts";

const buffer = new Uint8Array(maxPeerMessageBytes);

/**
 * A packet socket on mesh0 for probes and announcements. It needs no opening in the host's firewall, and takes much less
 * CPU time than a TCP socket for each probe. The methods throw if mesh0 is down or has been recreated.
 */
export class PeerSocket {
  readonly #meshPool: string;
  readonly #meshBase: number;
  readonly #from: Uint8Array;
  readonly #socket: number;
  readonly #paths = new Map<number, PacketAddresses & { readonly link: Uint8Array }>();

  constructor({ meshPool, slice }: Pick<SelfItem, "meshPool" | "slice">) {
    const address = getProbeAddress(meshPool, slice);
    this.#meshPool = meshPool;
    this.#meshBase = parseSubnet(meshPool).base;
    this.#from = encodeAddress(address);
    this.#socket = openCaptureSocket(linkNames.mesh, address, maxPeerMessageBytes);
    // Packets to a dead peer stay in the send buffer until ARP fails.
    enlargeBuffers(this.#socket);
  }

  send(nodeIndex: number, encode: (addresses: PacketAddresses) => Uint8Array): void {
    const path = this.#paths.get(nodeIndex) ?? {
      from: this.#from,
      to: encodeAddress(getProbeAddress(this.#meshPool, nodeIndex)),
      link: encodeLinkAddress(this.#socket, linkNames.mesh, encodeMac(getMeshMac(nodeIndex))),
    };
    this.#paths.set(nodeIndex, path);
    const packet = encode(path);
    checkResult("sendto", libc().sendTo(this.#socket, packet, packet.length, 0, path.link, path.link.length));
  }

  /** Returns the messages that have arrived since the last call. */
  read(): readonly PeerMessage[] {
    const messages: PeerMessage[] = [];
    for (;;) {
      const packet = receive(this.#socket, buffer);
      if (packet === undefined || packet === "lost") return messages;
      const message = parsePeerMessage(packet, this.#meshBase);
      if (message !== undefined) messages.push(message);
    }
  }

  close(): Promise<void> {
    return closeAsync(this.#socket);
  }
}
