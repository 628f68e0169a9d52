import { concatBytes } from "../../../base/bytes.ts";
import { getFamily, type IpFamily } from "../../../base/ip/address.ts";
import { parseAddress } from "../../../model/shared/ipv4.ts";
import { tcpFlags, tcpProtocol } from "../../mesh/packet.ts";
import { encodeAddress, kernelFamily } from "../../netlink/address.ts";
import { encodeString, encodeUint16BigEndian, encodeUint32 } from "../../netlink/wire.ts";
import { checkResult, closeSocket, libc } from "./ffi.ts";

/** SOCK_DGRAM, SOCK_NONBLOCK and SOCK_CLOEXEC. */
const datagramSocketType = 2 | 0o4000 | 0o2000000;
/** SOCK_RAW with the same flags, and IPPROTO_RAW. */
const [rawSocketType, rawProtocol] = [datagramSocketType + 1, 255];
/** SO_SNDBUFFORCE and SO_RCVBUFFORCE. */
const forcedBufferOptions = [32, 33] as const;
const packetFamily = 17;
/** The `setsockopt` level and option number for IP_MTU_DISCOVER and for IPV6_MTU_DISCOVER. */
const mtuDiscoveryOption = { 4: [0, 10], 6: [41, 23] } as const;
/** IP_PMTUDISC_PROBE: sets Don't Fragment and ignores the kernel's cached path MTU. */
const pmtuProbeMode = 3;
const linkIndexIoctl = 0x8933;

/** Opens a UDP socket that is bound to the address and never fragments its packets. */
export function openDontFragmentSocket(address: string): number {
  const [level, option] = mtuDiscoveryOption[getFamily(address)];
  return openSocket(kernelFamily[getFamily(address)], (socket) => {
    checkResult("setsockopt", libc().setOption(socket, level, option, encodeUint32(pmtuProbeMode), 4));
    return encodeSocketAddress(address, 0);
  });
}

/** Send errors are ignored and treated as packet loss. */
export function sendDatagram(socket: number, bytes: Uint8Array, address: string, port: number): void {
  const to = encodeSocketAddress(address, port);
  libc().sendTo(socket, bytes, bytes.length, 0, to, to.length);
}

/** Opens a socket that sends complete IP packets, with any source address. */
export function openRawSocket(family: IpFamily): number {
  const socket = checkResult("socket", libc().socket(kernelFamily[family], rawSocketType, rawProtocol));
  enlargeBuffers(socket);
  return socket;
}

/** Makes room for thousands of small packets. In a user namespace, the default sizes remain. */
export function enlargeBuffers(socket: number): void {
  for (const option of forcedBufferOptions) libc().setOption(socket, 1, option, encodeUint32(4 << 20), 4);
}

/**
 * Opens a packet socket on the interface. The socket captures the first bytes of IPv4 packets for one address, before
 * netfilter processes the packets. It skips TCP SYNs, which are the probes of other nodes.
 */
export function openCaptureSocket(link: string, address: string, length = 40): number {
  const encodeBpfInstruction = (code: number, value: number, skipUnless = 0, skipIf = 0): Uint8Array =>
    Uint8Array.of(code, 0, skipIf, skipUnless, ...encodeUint32(value));
  const [load, loadByte, jumpIfEqual, keep] = [0x20, 0x30, 0x15, 0x06];
  const filter = [
    encodeBpfInstruction(load, 16),
    encodeBpfInstruction(jumpIfEqual, parseAddress(address), 5),
    encodeBpfInstruction(loadByte, 9),
    encodeBpfInstruction(jumpIfEqual, tcpProtocol, 2),
    encodeBpfInstruction(loadByte, 33),
    encodeBpfInstruction(jumpIfEqual, tcpFlags.syn, 0, 1),
    encodeBpfInstruction(keep, length),
    encodeBpfInstruction(keep, 0),
  ];
  return openSocket(packetFamily, (socket) => {
    checkResult(
      "setsockopt",
      libc().setFilter(socket, 1, 26, { length: filter.length, code: concatBytes(filter) }, 16),
    );
    return encodeLinkAddress(socket, link);
  });
}

/** Encodes the `sockaddr_ll` for IPv4 packets on an interface of the socket's namespace. */
export function encodeLinkAddress(socket: number, link: string, mac: Uint8Array = new Uint8Array()): Uint8Array {
  const request = new Uint8Array(40);
  request.set(encodeString(link));
  checkResult(`link ${link}`, libc().ioctl(socket, linkIndexIoctl, request));
  const address = new Uint8Array(20);
  address.set([packetFamily, 0, ...encodeUint16BigEndian(0x0800), ...request.subarray(16, 20)]);
  address.set([mac.length, ...mac], 11);
  return address;
}

/** Opens a socket and binds it to the address that `prepare` returns. */
function openSocket(family: number, prepare: (socket: number) => Uint8Array): number {
  const socket = checkResult("socket", libc().socket(family, datagramSocketType, 0));
  try {
    const address = prepare(socket);
    checkResult("bind", libc().bind(socket, address, address.length));
    return socket;
  } catch (error) {
    closeSocket(socket);
    throw error;
  }
}

function encodeSocketAddress(address: string, port: number): Uint8Array {
  const family = getFamily(address);
  const bytes = new Uint8Array(28);
  bytes.set([kernelFamily[family], 0, ...encodeUint16BigEndian(port)]);
  bytes.set(encodeAddress(address), family === 6 ? 8 : 4);
  return bytes;
}
