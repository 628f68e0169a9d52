import { isIP } from "node:net";

/** Encodes an IP address for a certificate, as 4 or 16 bytes. */
export function encodeIpAddress(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  if (isIP(address) !== 6 || address.includes("%")) throw new Error(`${address} is not an IP address`);
  // URL parsing normalizes the address, so that no part is in dotted decimal form.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const [first = [], last = []] = halves.map((half) => (half === "" ? [] : half.split(":")));
  const zeros = Array.from({ length: 8 - first.length - last.length }, () => "0");
  return Buffer.from([...first, ...zeros, ...last].map((group) => group.padStart(4, "0")).join(""), "hex");
}
