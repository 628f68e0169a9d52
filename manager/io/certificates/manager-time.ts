import type { Instant } from "../../../base/clock.ts";
import { authority } from "../../../proto/rpc.ts";
import { JoinConnection } from "./join-connection.ts";

/**
 * Reads a manager's clock, to the second. The manager is not authenticated, because certificates cannot be verified
 * with a wrong clock. Never set a clock or accept a certificate because of the result.
 */
export async function fetchManagerTime(
  address: string,
  wait: { readonly signal: AbortSignal; readonly timeoutMs: number },
): Promise<Instant | undefined> {
  const connection = await JoinConnection.open(address, wait);
  try {
    await connection.call(authority.getRoot, {}, wait);
    return connection.peerTime;
  } finally {
    connection.close();
  }
}
