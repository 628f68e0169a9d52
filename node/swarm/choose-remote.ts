import { once } from "node:events";
import { connect } from "node:net";
import { splitHostPort } from "../../model/network/host-port.ts";

const connectTimeoutMs = 5_000;

/**
 * Returns the first manager address that accepts a connection. If no manager accepts, returns the first address in the
 * list, so that the join fails with an error that names the cause.
 */
export async function chooseManagerAddress(addresses: readonly string[], abortSignal: AbortSignal): Promise<string> {
  const [first = ""] = addresses;
  if (addresses.length === 1) return first;
  const signal = AbortSignal.any([abortSignal, AbortSignal.timeout(connectTimeoutMs)]);
  const probe = async (address: string): Promise<string> => {
    const { host, port = 0 } = splitHostPort(address);
    const socket = connect({ host, port });
    await once(socket, "connect", { signal }).finally(() => socket.destroy());
    return address;
  };
  return await Promise.any(addresses.map(probe)).catch(() => first);
}
