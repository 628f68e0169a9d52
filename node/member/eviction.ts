import { wait } from "../../base/io/wait.ts";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import type { Trust } from "../../manager/io/rpc/trust.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { fromServiceError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";
import type { Identity } from "../state/identity.ts";

const retryMs = 2_000;

/**
 * Waits until a replaced manager has joined the newer generation. Returns the reason if that generation rejects the
 * node, because the node was removed from it, or joined after its backup. No leader would ever stop such a node's tasks.
 */
export async function findEviction(
  member: { readonly identity: Identity; readonly trust: Trust },
  signal: AbortSignal,
): Promise<string | undefined> {
  for (;;) {
    const address = member.identity.raft?.replacedBy;
    if (address === undefined) return undefined;
    const settings = { address, credentials: member.trust.channel(), signal, timeoutMs: retryMs };
    const error = await callOnce(managers.ping, {}, settings).then(() => undefined, fromServiceError);
    if (error instanceof SkeinError && error.code === "FORBIDDEN")
      return `this node left the swarm, because a recovery at ${address} has replaced it as the manager, and ${error.message}. Its volumes are kept: join the swarm again to use them`;
    await wait(retryMs, signal);
  }
}
