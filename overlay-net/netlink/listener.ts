import { encodeMessage, toDataView } from "./wire.ts";

/** A listening TCP socket and the kind of address that it is bound to. */
export interface Listener {
  readonly port: number;
  readonly on: "all" | "loopback" | "one";
}

const [diagByFamily, dumpRequest] = [20, 0x301];
const [inet, inet6, tcp, listening] = [2, 10, 6, 10];

/** The requests for the listening TCP sockets of both families: see sock_diag(7). */
export const listenerRequests: readonly Uint8Array[] = [inet, inet6].map((family) => {
  const request = new Uint8Array(56);
  request.set([family, tcp]);
  toDataView(request).setUint32(4, 1 << listening, true);
  return encodeMessage({ type: diagByFamily, flags: dumpRequest, sequence: family }, request, []);
});

export function parseListener(body: Uint8Array): Listener {
  const view = toDataView(body);
  const port = view.getUint16(4);
  const [first = 0, second, third, last = 0] = [8, 12, 16, 20].map((at) => view.getUint32(at));
  if (body[0] === inet) return { port, on: getScope(first) };
  if (first !== 0 || second !== 0) return { port, on: "one" };
  if (third === 0xffff) return { port, on: getScope(last) }; // An IPv4-mapped IPv6 address.
  return { port, on: third !== 0 || last > 1 ? "one" : last === 1 ? "loopback" : "all" };
}

function getScope(ipv4: number): Listener["on"] {
  return ipv4 === 0 ? "all" : ipv4 >>> 24 === 127 ? "loopback" : "one";
}
