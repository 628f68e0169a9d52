import { familyOf } from "../../../base/ip/address.ts";
import { parseAddress } from "../../../base/ip/ipv4.ts";
import { addressBytes, kernelFamily } from "../../netlink/address.ts";
import { bigEndian16, concatenated, text, word32 } from "../../netlink/wire.ts";
import { c, checked, closeSocket } from "./foreign.ts";

/** SOCK_DGRAM, SOCK_NONBLOCK and SOCK_CLOEXEC. */
const datagram = 2 | 0o4000 | 0o2000000;
const packetFamily = 17;
/** IP_MTU_DISCOVER and IPV6_MTU_DISCOVER, each with its level. */
const discovery = { 4: [0, 10], 6: [41, 23] } as const;
/** IP_PMTUDISC_PROBE: sets Don't Fragment and ignores the kernel's cached path MTU. */
const probing = 3;
const getLinkIndex = 0x8933;

/** Opens a UDP socket on the address that never fragments its packets. */
export function unfragmentedSocket(address: string): number {
  const [level, option] = discovery[familyOf(address)];
  return prepared(kernelFamily[familyOf(address)], (socket) => {
    checked("setsockopt", c().setOption(socket, level, option, word32(probing), 4));
    return socketAddress(address, 0);
  });
}

/** Send errors are ignored and treated as packet loss. */
export function sendDatagram(socket: number, bytes: Uint8Array, address: string, port: number): void {
  const to = socketAddress(address, port);
  c().sendTo(socket, bytes, bytes.length, 0, to, to.length);
}

/**
 * Opens a packet socket that captures the headers of IPv4 packets for one address on the interface, before netfilter
 * runs.
 */
export function captureSocket(link: string, address: string): number {
  const instruction = (code: number, value: number, skipUnless = 0): Uint8Array =>
    Uint8Array.of(code, 0, 0, skipUnless, ...word32(value));
  const [load, jumpIfEqual, keep] = [0x20, 0x15, 0x06];
  const filter = [
    instruction(load, 16),
    instruction(jumpIfEqual, parseAddress(address), 1),
    instruction(keep, 40),
    instruction(keep, 0),
  ];
  return prepared(packetFamily, (socket) => {
    checked("setsockopt", c().setFilter(socket, 1, 26, { length: filter.length, code: concatenated(filter) }, 16));
    const request = new Uint8Array(40);
    request.set(text(link));
    checked(`link ${link}`, c().ioctl(socket, getLinkIndex, request));
    return Uint8Array.of(packetFamily, 0, ...bigEndian16(0x0800), ...request.subarray(16, 20), ...new Uint8Array(12));
  });
}

/** Opens a socket and binds it to the address that `prepare` returns. */
function prepared(family: number, prepare: (socket: number) => Uint8Array): number {
  const socket = checked("socket", c().socket(family, datagram, 0));
  try {
    const address = prepare(socket);
    checked("bind", c().bind(socket, address, address.length));
    return socket;
  } catch (error) {
    closeSocket(socket);
    throw error;
  }
}

function socketAddress(address: string, port: number): Uint8Array {
  const family = familyOf(address);
  const bytes = new Uint8Array(28);
  bytes.set([kernelFamily[family], 0, ...bigEndian16(port)]);
  bytes.set(addressBytes(address), family === 6 ? 8 : 4);
  return bytes;
}
